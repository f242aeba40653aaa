using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;

namespace Shop;

public static class Topics
{
    public const string Orders = "orders", Payments = "payments";

    /// <summary>The options that all consumers of the shop share.</summary>
    public static ConsumerOptions InGroup(this ConsumerOptions options, string group) => options with
    {
        GroupId = group,
        ValueDeserializer = Deserializers.Json<ShopEvent>(),
        AutoOffsetReset = AutoOffsetReset.Earliest,

        // Hides the transactions that an outbox relay has aborted.
        IsolationLevel = IsolationLevel.ReadCommitted,
    };
}
