namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Processes single records, whatever the types of their keys and values. Thread-safe.</summary>
internal interface IRecordProcessor : IAsyncDisposable
{
    /// <summary>Called once, before the first record.</summary>
    Task StartAsync(CancellationToken stopping);

    /// <summary>Makes one attempt at a record. An exception stops the service.</summary>
    Task<AttemptResult> ProcessAsync(Delivery delivery);
}
