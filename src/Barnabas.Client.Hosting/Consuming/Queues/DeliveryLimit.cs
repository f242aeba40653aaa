namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>What a job's broker does with a job that is never finished. Immutable.</summary>
/// <param name="Count">The last delivery; null if there is none, or if the broker does not tell.</param>
/// <param name="GivesUp">False only if the broker has said that it offers such a job again for ever.</param>
internal sealed record DeliveryLimit(int? Count, bool GivesUp = true)
{
    /// <summary>Kafka's default.</summary>
    public const int Usual = 5;

    public static DeliveryLimit None { get; } = new(Count: null, GivesUp: false);

    public static DeliveryLimit Unknown { get; } = new(Count: null);

    /// <summary>If the limit is unknown, the usual one is assumed.</summary>
    public bool EndsWith(int delivery) => GivesUp && (Count is { } last ? delivery >= last : delivery == Usual);
}
