// Earlier versions of the guide asked for such lines.
global using Barnabas.Client.Administration;
