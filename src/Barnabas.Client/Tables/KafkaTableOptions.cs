using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tables;

/// <summary>The options of a <see cref="KafkaTable{TKey, TValue}"/> that a consumer does not have. Immutable.</summary>
public sealed record KafkaTableOptions
{
    /// <summary>
    /// The table fails if it grows beyond this size. Each key counts with the serialized size of its key and value, plus 100
    /// bytes. The objects may need more: a string takes twice its size in ASCII, and a table that reloads has two copies.
    /// An exactly-once service pauses while its own writes that the table has yet to read take as much again.
    /// </summary>
    public long MaxBytes { get; init; } = 512 << 20;

    /// <summary>
    /// A larger <see cref="KafkaTableStatus.Staleness"/> is a <see cref="KafkaTableStatus.Problem"/>. Look-ups still work.
    /// </summary>
    public TimeSpan MaxStaleness { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The time for filling a topic that was deleted and created again. The table keeps its old content until the new topic has
    /// as many keys, or this time has passed. If only the old topic was compacted, the table waits for all its keys, without a limit.
    /// </summary>
    public TimeSpan RefillTime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether a host starts its services only once the table is ready. If false, the application has to wait before its first
    /// look-up, and the health check fails until then.
    /// </summary>
    public bool DelaysHostStart { get; init; } = true;

    /// <summary>
    /// Writes the keys of <see cref="KafkaTable{TKey, TValue}.Set"/> and <see cref="KafkaTable{TKey, TValue}.Remove"/>. Needed only
    /// if the table has a <c>KeyDeserializer</c>, which must read what this serializer writes.
    /// </summary>
    public ISerializer? KeySerializer { get; init; }

    /// <summary>
    /// Writes the values of <see cref="KafkaTable{TKey, TValue}.Set"/>. Needed only if the table has a <c>ValueDeserializer</c>,
    /// which must read what this serializer writes.
    /// </summary>
    public ISerializer? ValueSerializer { get; init; }

    /// <summary>
    /// Lets handlers of several input partitions read and write one key, for as long as one process has all of those partitions. Set it to
    /// run a single instance, such as while you work off the records from before and after an addition of partitions.
    /// </summary>
    public bool SharesKeysInProcess { get; init; }

    internal bool IsNearlyFull(long bytes) => bytes > 0.9 * MaxBytes;

    internal void Check()
    {
        Require(MaxBytes > 0, nameof(MaxBytes), MaxBytes, "a positive size");
        Require(MaxStaleness > TimeSpan.Zero, nameof(MaxStaleness), MaxStaleness, "a positive time");
        Require(RefillTime >= TimeSpan.Zero, nameof(RefillTime), RefillTime, "zero or more");
    }

    private static void Require<T>(bool isValid, string option, T value, string allowed)
    {
        if (!isValid)
        {
            throw new ClientConfigurationException($"{option} of a table is '{value}'; allowed is {allowed}.");
        }
    }
}
