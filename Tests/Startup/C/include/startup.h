void bramble_register_features(void);
