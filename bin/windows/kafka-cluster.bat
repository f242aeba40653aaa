@rem Shows the cluster's id and its brokers, and unregisters brokers.
@"%~dp0barnabas.bat" cluster %*
