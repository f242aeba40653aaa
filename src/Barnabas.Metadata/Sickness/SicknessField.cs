using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Sickness;

/// <summary>What a broker measures about itself: recent medians in milliseconds, or <see cref="Unknown"/>.</summary>
/// <param name="IntervalMs">The time between its heartbeats.</param>
/// <param name="WriteMs">An append to its slowest disk.</param>
/// <param name="FlushMs">A flush that records wait for.</param>
/// <param name="PauseMs">How late a timer fires.</param>
internal readonly record struct Vitals(int IntervalMs, int WriteMs = Vitals.Unknown, int FlushMs = Vitals.Unknown, int PauseMs = Vitals.Unknown)
{
    public const int Unknown = -1;

    /// <summary>The time from one completed sync to the next. See <see cref="SyncQueue"/>.</summary>
    public int SyncStepMs { get; init; } = Unknown;
}

/// <summary>The election that has taken a partition from a sick broker.</summary>
internal readonly record struct Succession(Guid TopicId, int Partition, int Leader, int LeaderEpoch);

/// <summary>What the controller tells a broker: who is sick, and the successions that the broker's metadata still lacks.</summary>
internal sealed record SicknessNews(IReadOnlyList<SickBroker> Sick, IReadOnlyList<Succession> Successions)
{
    /// <summary>Whether this broker has a symptom, confirmed or not, and so may lose its partitions at any moment.</summary>
    public bool IsSuspected { get; init; }

    /// <summary>Whether the periodic rebalance is about to give partitions to their preferred replicas.</summary>
    public bool IsRebalanceNear { get; init; }
}

/// <summary>
/// The tagged field of BrokerHeartbeat that carries <see cref="Vitals"/> in the request and <see cref="SicknessNews"/> in
/// the response. Apache Kafka ignores it. Later releases may append to it. Stateless.
/// </summary>
internal static class SicknessField
{
    /// <summary>Keeps a response below a megabyte.</summary>
    public const int MaxSuccessions = 30_000;

    private const int Tag = ExtensionTags.Sickness;

    /// <summary>Adds the field after the others, which have lower tags.</summary>
    public static List<RawTaggedField> With(List<RawTaggedField>? others, Vitals vitals)
    {
        using var writer = new MessageWriter();
        writer.WriteInt32(vitals.IntervalMs);
        writer.WriteInt32(vitals.WriteMs);
        writer.WriteInt32(vitals.FlushMs);
        writer.WriteInt32(vitals.PauseMs);
        writer.WriteInt32(vitals.SyncStepMs);
        return [.. others ?? [], new RawTaggedField(Tag, writer.WrittenSpan.ToArray())];
    }

    /// <inheritdoc cref="With(List{RawTaggedField}, Vitals)"/>
    public static List<RawTaggedField> With(List<RawTaggedField>? others, SicknessNews news)
    {
        using var writer = new MessageWriter();
        writer.WriteInt32(news.Sick.Count);
        foreach (SickBroker sick in news.Sick)
        {
            writer.WriteInt32(sick.Id);
            writer.WriteInt64(sick.Epoch);
            writer.WriteInt8((sbyte)sick.Symptom);
            writer.WriteInt32(sick.DelayMs);
            writer.WriteBoolean(sick.IsRecovering);
        }

        writer.WriteInt32(news.Successions.Count);
        foreach (Succession succession in news.Successions)
        {
            writer.WriteUuid(succession.TopicId);
            writer.WriteInt32(succession.Partition);
            writer.WriteInt32(succession.Leader);
            writer.WriteInt32(succession.LeaderEpoch);
        }

        writer.WriteBoolean(news.IsSuspected);
        writer.WriteBoolean(news.IsRebalanceNear);
        foreach (SickBroker sick in news.Sick)
        {
            writer.WriteInt32(sick.ProbationLeftMs ?? -1);
        }

        return [.. others ?? [], new RawTaggedField(Tag, writer.WrittenSpan.ToArray())];
    }

    /// <summary>Returns null if the field is absent.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static Vitals? VitalsIn(List<RawTaggedField>? fields)
    {
        if (Find(fields) is not { } found)
        {
            return null;
        }

        var reader = new MessageReader(found.Data);
        var vitals = new Vitals(reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32());

        // During a rolling upgrade, a broker may not send the step.
        return reader.Remaining > 0 ? vitals with { SyncStepMs = reader.ReadInt32() } : vitals;
    }

    /// <inheritdoc cref="VitalsIn"/>
    public static SicknessNews? NewsIn(List<RawTaggedField>? fields)
    {
        if (Find(fields) is not { } found)
        {
            return null;
        }

        var reader = new MessageReader(found.Data);
        List<SickBroker> sick = [];
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            sick.Add(new SickBroker(reader.ReadInt32(), reader.ReadInt64(), (Symptom)reader.ReadInt8(), reader.ReadInt32())
            {
                IsRecovering = reader.ReadBoolean(),
            });
        }

        List<Succession> successions = [];
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            successions.Add(new Succession(reader.ReadUuid(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32()));
        }

        bool isSuspected = reader.ReadBoolean();
        bool isRebalanceNear = reader.ReadBoolean();
        for (int i = 0; i < sick.Count; i++)
        {
            sick[i] = sick[i] with { ProbationLeftMs = reader.ReadInt32() is >= 0 and var leftMs ? leftMs : null };
        }

        return new SicknessNews(sick, successions) { IsSuspected = isSuspected, IsRebalanceNear = isRebalanceNear };
    }

    private static RawTaggedField? Find(List<RawTaggedField>? fields) =>
        fields?.FindIndex(static field => field.Tag == Tag) is >= 0 and int index ? fields[index] : null;
}
