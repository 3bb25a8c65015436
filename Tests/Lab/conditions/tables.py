"""All rows."""

from conditions import (
    faults_apps,
    faults_internet,
    faults_jobs,
    faults_nodes,
    faults_settings,
    faults_sites,
    working_internet,
    working_lan,
)
from conditions.rows import Fault, Working, rows_of

FAULTS = rows_of(Fault, faults_internet, faults_nodes, faults_sites, faults_apps, faults_settings, faults_jobs)
WORKING = rows_of(Working, working_internet, working_lan)
