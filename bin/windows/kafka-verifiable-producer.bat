@rem Sends increasing numbers, and prints the outcome of each.
@"%~dp0barnabas.bat" verifiable-producer %*
