using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>A transactional producer as a table needs it, whatever the producer's types are. Thread-safe.</summary>
internal interface IWatchedProducer
{
    ISendWatcher? Watcher { set; }

    /// <summary>Like the producer's <c>Send</c>, but past the serializers, the interceptors and the <see cref="Watcher"/>.</summary>
    void Send(string topic, RecordScratch record, object? receiver);
}
