using Shop.Events;

namespace Shop;

/// <summary>Names one generated type. The other is only a property here, so its namespace of Barnabas stays implicit.</summary>
public sealed record Generated(KafkaClusterOptions Options, KafkaShareConsumer<string, string> Consumer)
{
    public static Order Copy(Order order) => new() { ShareConsumerOptions = order.ShareConsumerOptions };
}
