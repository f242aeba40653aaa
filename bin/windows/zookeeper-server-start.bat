@rem Starts a ZooKeeper server; with -daemon, in the background.
@"%~dp0barnabas.bat" zookeeper start %*
