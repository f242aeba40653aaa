@rem Chooses which clients push which of their metrics to the brokers.
@"%~dp0barnabas.bat" client-metrics %*
