@rem Stops this user's brokers cleanly: all of them, or those of a properties file, --node-id or --process-role.
@"%~dp0barnabas.bat" server stop %*
