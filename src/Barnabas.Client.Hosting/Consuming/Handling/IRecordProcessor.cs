namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Processes single records, whatever the types of their keys and values. Thread-safe.</summary>
internal interface IRecordProcessor : IAsyncDisposable
{
    /// <summary>Called once, before the first record.</summary>
    Task StartAsync(CancellationToken stopping);

    /// <summary>Returns true if the record may be committed, and false if it was interrupted. An exception stops the service.</summary>
    Task<bool> ProcessAsync(Delivery delivery);
}
