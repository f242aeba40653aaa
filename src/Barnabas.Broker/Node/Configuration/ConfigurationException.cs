namespace Barnabas.Broker.Configuration;

/// <summary>A broker cannot start with its configuration. The message names every invalid key, its value and what is allowed.</summary>
public sealed class ConfigurationException(string message) : Exception(message);
