using System.Buffers.Binary;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Telemetry;

/// <summary>What one client is to push, and how often: the union of the subscriptions that it matches. Immutable.</summary>
/// <param name="Prefixes">Sorted prefixes of names, or only <see cref="All"/>.</param>
/// <param name="IntervalMs">The time between two pushes.</param>
internal sealed record RequestedMetrics(string[] Prefixes, int IntervalMs)
{
    public const string All = "*";

    public TimeSpan Interval => TimeSpan.FromMilliseconds(IntervalMs);

    public bool Includes(string name) => Prefixes is [All] || Array.Exists(Prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>
    /// Every broker computes the same id, so a client can push to any of them. It is also Apache Kafka's, unless Java's hash set orders the prefixes otherwise;
    /// a client that moves between the two then asks for its subscription again.
    /// </summary>
    public int SubscriptionIdFor(Guid instanceId)
    {
        int id = (int)Crc32C.Compute(Encoding.UTF8.GetBytes($"[{string.Join(", ", Prefixes)}]{IntervalMs}"));
        Span<byte> bytes = stackalloc byte[16];
        instanceId.TryWriteBytes(bytes, bigEndian: true, out _);
        for (int at = 0; at < bytes.Length; at += sizeof(int))
        {
            id ^= BinaryPrimitives.ReadInt32BigEndian(bytes[at..]);
        }

        return id;
    }
}
