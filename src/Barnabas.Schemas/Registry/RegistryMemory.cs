using Barnabas.Memory;

namespace Barnabas.Schemas.Registry;

/// <summary>The registry's part of a node's memory budget. Thread-safe.</summary>
internal sealed class RegistryMemory(MemoryBudget budget)
{
    private const string Owner = "schema registry";

    private readonly MemoryLease _state = budget.Open(Owner, MemoryUse.Registry);

    public long MaxStoredBytes { get; } = budget.MaxShare(MemoryUse.Registry) / 3 * 2;

    public long MaxTopicBytes => MaxStoredBytes / 4;

    public SchemaCache Cache { get; } = new(
        Math.Min(SchemaCache.MaxBytes, budget.MaxShare(MemoryUse.RegistryCaches) / 6), budget.Open(Owner, MemoryUse.RegistryCaches));

    /// <summary>
    /// Counts a state that was replayed, which is never refused. The excess of one above the limit is left out, or it
    /// would take the room of groups and transactions.
    /// </summary>
    public void Hold(RegistryState state) => _state.ForceResize(Math.Min(state.Bytes, MaxStoredBytes));

    /// <summary>Refuses a change of a subject that adds to a registry or a topic above its limit.</summary>
    public void DemandRoom(RegistryState before, RegistryState after, SubjectName subject)
    {
        long growth = after.Bytes - before.Bytes;
        if (growth <= 0)
        {
            return;
        }

        long ofTopic = BytesOfTopic(after, subject.Topic);
        if (ofTopic > MaxTopicBytes)
        {
            throw Full($"The schemas and settings of topic '{subject.Topic}'", ofTopic, MaxTopicBytes);
        }

        if (after.Bytes > MaxStoredBytes)
        {
            throw Full("The registry's schemas and settings", after.Bytes, MaxStoredBytes);
        }

        if (!budget.HasRoom(Owner, MemoryUse.Registry, growth))
        {
            throw new MemoryLimitException(budget.Refusal(Owner, MemoryUse.Registry, growth));
        }
    }

    private static long BytesOfTopic(RegistryState state, string topic)
    {
        string[] subjects = [topic, $"{topic}-key", $"{topic}-value"];
        return state.Catalog.Size.Of(topic) + subjects.Sum(name => state.Settings.Configs.GetValueOrDefault(SubjectName.Parse(name))?.Bytes ?? 0);
    }

    private static RegistryException Full(string what, long bytes, long limit) => new(
        RegistryErrorCode.TooLarge,
        $"{what} would take {bytes} bytes, and the node's memory budget allows {limit}. " +
        "Delete unused versions permanently, or give the brokers more memory.");
}
