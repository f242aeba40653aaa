using Barnabas.Client.Consuming;
using Barnabas.Client.Records;

namespace Shop;

/// <summary>On a shared cluster, the names of a team's topics and groups begin with its prefix.</summary>
public sealed record Team(string Prefix)
{
    public static Team Of(IHostApplicationBuilder builder) => new(builder.Configuration["Prefix"] ?? "");

    public string Name(string name) => Prefix + name;
}

public static class Topics
{
    public const string Orders = "orders", Payments = "payments";
    public const string TypeHeader = "type";

    /// <summary>The record of an event, with a header that names its type.</summary>
    public static ProducerRecord<string, ShopEvent> To(this ShopEvent value, string topic, string customer) =>
        new(topic, customer, value) { Headers = new Headers { { TypeHeader, value.GetType().Name } } };

    /// <summary>The options that all consumers of the shop share.</summary>
    public static ConsumerOptions InGroup(this ConsumerOptions options, string group) => options with
    {
        GroupId = group,
        AutoOffsetReset = AutoOffsetReset.Earliest,
    };
}
