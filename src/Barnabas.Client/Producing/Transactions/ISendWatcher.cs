using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>Sees the serialized records of a transaction before their sends return. Thread-safe.</summary>
internal interface ISendWatcher
{
    bool Watches(string topic);

    /// <summary>May add headers to the record. Returns the receiver of the record's outcome. An exception fails the send.</summary>
    object? OnSend(string topic, RecordScratch record, object? receiver);
}
