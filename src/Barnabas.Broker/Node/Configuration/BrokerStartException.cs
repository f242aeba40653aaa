namespace Barnabas.Broker.Lifecycle;

/// <summary>A broker cannot start with its configuration or its log directories. The message says what to change.</summary>
public sealed class BrokerStartException(string message, Exception? cause = null) : Exception(message, cause);
