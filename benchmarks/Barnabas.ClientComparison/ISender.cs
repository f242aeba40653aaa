namespace Barnabas.ClientComparison;

/// <summary>A producer. Thread-safe.</summary>
internal interface ISender : IDisposable
{
    /// <summary>Completes when the record is acknowledged.</summary>
    Task SendAsync(string topic, string key, string value);

    /// <summary>Sends with a callback, and blocks only while the buffer is full.</summary>
    void Send(string topic, string key, string value);

    /// <summary>Waits for all records, and throws if one of <see cref="Send"/> has failed.</summary>
    Task FlushAsync();
}
