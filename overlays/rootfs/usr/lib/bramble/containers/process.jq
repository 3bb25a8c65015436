# Combines an app's settings, the input, with $image, which pack has written. The result is the input of spec.jq, and has
# checked values for the script `run`.

def path: strings | [splits("/") | select(. != "" and . != ".")]
  | select(length > 0 and all(test("\\A\\.\\.\\z|[[:cntrl:]]") | not) and (.[0] | IN("dev", "proc", "sys") | not)) | "/" + join("/");
def id: (numbers | floor | select(. >= 0 and . < 65536)) // 0;

$image[0] as $image
| ((.port | id | select(. > 0)) // 8000) as $port
| ($image.entrypoint + (.args // $image.command)) as $args
# Many programs ignore SIGTERM as process 1. But s6-overlay refuses to run as any other.
| (if $args == [] or ($args[0] | test("(^|/)(init|tini|tini-static|dumb-init)$")) then []
  elif .args[:2] == ["/bin/sh", "-c"] then ["/dev/init", "-g", "--"]
  else ["/dev/init", "--"] end) as $init
| {
  args: ($init + $args),
  env: [
    {PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
      + ([$image.env[] | capture("\\A(?<key>[^=]+)=(?<value>.*)\\z"; "m")] | from_entries) + .env
      + {PORT: $port, COPY_PORT: $outside, APP: $name, STATE_DIRECTORY: "/var/lib/bramble-app/\($name)"}
    | to_entries[] | "\(.key)=\(.value)"
  ],
  cwd: (if .program == true then "/app" else $image.cwd end),
  user: ($image.user | {uid: (.uid | id), gid: (.gid | id), additionalGids}),
  hostname: ((.hostname | strings | select(test("\\A[a-z0-9.-]{1,64}\\z"))) // $name),
  volumes: ([$image.volumes[], .volumes[]? | path] | unique),
  signal: (($image.signal | select(test("\\A[A-Z0-9+]{1,16}\\z"))) // "TERM"),
  public: (.public == true),
  database: (.database == true),
  port: $port,
  program: (.program == true)
}
