using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Tables.Writing;

/// <summary>One service's use of one table, whatever the table's types are. Thread-safe.</summary>
internal interface ITableUse
{
    ISharedTable Table { get; }

    /// <summary>Whether the service has ever tried to write to the table.</summary>
    bool IsWriter { get; }

    /// <summary>
    /// Whether the service may go on without the table being current, because the table is cut off and has only served for look-ups.
    /// The service's first write then makes up for the wait.
    /// </summary>
    bool TrySkipWait();

    /// <summary>Adds a record of the table's topic to the transaction's writes. Returns the receiver of the record's outcome.</summary>
    object? OnSend(TableTransaction transaction, RecordScratch record, object? receiver);

    /// <summary>Keeps or drops the writes of the open transaction.</summary>
    void End(bool isCommitted);
}
