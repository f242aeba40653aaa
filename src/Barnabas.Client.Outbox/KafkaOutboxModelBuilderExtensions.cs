using Barnabas.Client.Outbox.Inbox;
using Barnabas.Client.Outbox.Tables;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the outbox and the inbox to a model.</summary>
public static class KafkaOutboxModelBuilderExtensions
{
    /// <summary>Adds the tables <c>kafka_outbox</c> and <c>kafka_outbox_relay</c>, in the model's default schema. Call it in <c>OnModelCreating</c>.</summary>
    public static ModelBuilder AddKafkaOutbox(this ModelBuilder model)
    {
        ArgumentNullException.ThrowIfNull(model);
        RecordTable.Map(model);
        LeaseTable.Map(model);
        return model;
    }

    /// <summary>Adds the table <c>kafka_inbox</c>, in the model's default schema. Call it in <c>OnModelCreating</c>.</summary>
    public static ModelBuilder AddKafkaInbox(this ModelBuilder model)
    {
        ArgumentNullException.ThrowIfNull(model);
        NoteTable.Map(model);
        return model;
    }
}
