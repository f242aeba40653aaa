namespace Barnabas.Client.Hosting.Health;

/// <summary>The state of a hosted consumer, for health checks. Thread-safe.</summary>
internal interface IConsumerServiceHealth
{
    /// <summary>Names the consumer by its handler and its topics.</summary>
    string Name { get; }

    /// <summary>
    /// True while the consumer runs, and after it has stopped because the host stops. False before it starts, and after a failure that stopped it.
    /// </summary>
    bool IsRunning { get; }

    /// <summary>What keeps the consumer from making progress, or has stopped it; null if all is well.</summary>
    Trouble? Trouble { get; }
}
