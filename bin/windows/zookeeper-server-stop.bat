@rem Stops this user's ZooKeeper servers: all of them, or the one of a properties file.
@"%~dp0barnabas.bat" zookeeper stop %*
