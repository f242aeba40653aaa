namespace Barnabas.Client.Tables.Writing;

/// <summary>A table as the exactly-once services of its process share it, whatever its types are. Thread-safe.</summary>
internal interface ISharedTable
{
    string Topic { get; }

    /// <summary>Null if the brokers have none.</summary>
    string? ClusterId { get; }

    /// <summary>Whether look-ups work.</summary>
    bool IsReady { get; }

    /// <summary>Why the table may lack records, as a clause.</summary>
    string Delay { get; }

    /// <summary>Whether the committed writes that the table has yet to read have outgrown its <see cref="KafkaTableOptions.MaxBytes"/>.</summary>
    bool IsFull { get; }

    TableTurn Turn { get; }

    /// <summary>Completes when the table shows every record that was committed before this call, has stopped, or the token is cancelled.</summary>
    Task CatchUpAsync(CancellationToken cancellation);

    ITableUse Join(TableSession session);
}
