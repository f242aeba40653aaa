using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

internal static partial class RelayLog
{
    [LoggerMessage(1, LogLevel.Information, "This instance now relays the outbox, with transactional.id {TransactionalId}.")]
    public static partial void Active(ILogger logger, string transactionalId);

    [LoggerMessage(2, LogLevel.Warning, "Another instance has taken over the outbox, because this one did not renew its lease in time.")]
    public static partial void LeaseLost(ILogger logger);

    [LoggerMessage(3, LogLevel.Error, "The outbox relay failed and will retry. The records stay in the database.")]
    public static partial void Failed(ILogger logger, Exception failure);

    [LoggerMessage(4, LogLevel.Error, "Record {Id} for {Topic} was refused: {Reason} Later records with its key wait until you delete it from kafka_outbox, "
        + "or set its error_code to 0 to send it again.")]
    public static partial void Refused(ILogger logger, long id, string topic, string reason);

    [LoggerMessage(5, LogLevel.Error, "The records for {Topic} wait in the outbox until the topic accepts them: {Reason}")]
    public static partial void TopicSuspended(ILogger logger, string topic, string reason);

    [LoggerMessage(6, LogLevel.Warning, "The outbox's lease could not be renewed or released.")]
    public static partial void LeaseNotWritten(ILogger logger, Exception failure);

    [LoggerMessage(7, LogLevel.Warning, "transactional.id {Configured} is ignored: all relays of this outbox use {Stored}, from the table kafka_outbox_relay.")]
    public static partial void TransactionalIdIgnored(ILogger logger, string configured, string stored);

    [LoggerMessage(8, LogLevel.Warning, "The transaction of {Count} records was aborted, and they stay in the outbox: {Reason}")]
    public static partial void Aborted(ILogger logger, int count, string reason);

    [LoggerMessage(9, LogLevel.Error, "The records for {Partition} wait in the outbox until it takes writes: {Reason}")]
    public static partial void PartitionHeld(ILogger logger, TopicPartition partition, string reason);

    [LoggerMessage(10, LogLevel.Warning, "A transaction waits for a partition that has failed, so the relay goes on with transactional.id {Id}.")]
    public static partial void IdReplaced(ILogger logger, string id);

    [LoggerMessage(11, LogLevel.Error, "A transaction waits for a partition that has failed, and all records may have to wait with it, "
        + "because the relay cannot use transactional.id {Id}: {Reason} With ACLs, grant Write on the original id as a prefix.")]
    public static partial void IdRefused(ILogger logger, string id, string reason);

    [LoggerMessage(20, LogLevel.Warning, "A record was added to the outbox of the database {Address}, which no relay of this process serves. "
        + "It stays there until one does: list the database with AddKafkaOutboxDatabases<{Context}>.")]
    public static partial void NotServed(ILogger logger, string address, string context);
}
