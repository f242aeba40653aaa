using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// The tagged field of BrokerHeartbeat that carries reports in the request and questions in the response. Apache Kafka
/// ignores it. A broker that can answer sends it even without reports. Later releases may append to it. Stateless.
/// </summary>
internal static class SurveyField
{
    /// <summary>Keeps a heartbeat below a megabyte.</summary>
    public const int MaxEntries = 5000;

    private const int Tag = ExtensionTags.LogSurvey;

    /// <summary>A second field, with what each report says about deleted records.</summary>
    private const int StartsTag = ExtensionTags.SurveyStarts;

    private delegate T Read<T>(ref MessageReader reader);

    public static List<RawTaggedField> Of(IReadOnlyList<LogQuestion> questions) => [Encode(Tag, questions, Write)];

    public static List<RawTaggedField> Of(IReadOnlyList<LogReport> reports) =>
        reports.All(static report => report.Log is { DeletedBelow: 0, Deletion: null, EmptiedInEpoch: null })
            ? [Encode(Tag, reports, Write)]
            : [Encode(Tag, reports, Write), Encode(StartsTag, reports, WriteStart)];

    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static List<LogQuestion> QuestionsIn(List<RawTaggedField>? fields) => Decode(Tag, fields, ReadQuestion) ?? [];

    /// <summary>Returns null if the field is absent.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static List<LogReport>? ReportsIn(List<RawTaggedField>? fields)
    {
        var starts = Decode(StartsTag, fields, ReadStart) ?? [];
        var reports = Decode(Tag, fields, ReadReport);
        return starts.Count == 0 ? reports : reports?.Select(WithStart).ToList();

        LogReport WithStart(LogReport report, int index)
        {
            var (deletedBelow, deletion, emptiedInEpoch) = starts.ElementAtOrDefault(index);
            return report with { Log = report.Log with { DeletedBelow = deletedBelow, Deletion = deletion, EmptiedInEpoch = emptiedInEpoch } };
        }
    }

    private static RawTaggedField Encode<T>(int tag, IReadOnlyList<T> entries, Action<MessageWriter, T> write)
    {
        using var writer = new MessageWriter();
        writer.WriteInt32(entries.Count);
        foreach (T entry in entries)
        {
            write(writer, entry);
        }

        return new RawTaggedField(tag, writer.WrittenSpan.ToArray());
    }

    private static List<T>? Decode<T>(int tag, List<RawTaggedField>? fields, Read<T> read)
    {
        if (fields?.Find(tagged => tagged.Tag == tag) is not { } found || found.Tag != tag)
        {
            return null;
        }

        var reader = new MessageReader(found.Data);
        List<T> entries = [];
        for (int left = Math.Min(reader.ReadInt32(), MaxEntries); left > 0; left--)
        {
            entries.Add(read(ref reader));
        }

        return entries;
    }

    private static void Write(MessageWriter writer, LogQuestion question)
    {
        writer.WriteUuid(question.TopicId);
        writer.WriteInt32(question.Partition);
        writer.WriteInt32(question.LeaderEpoch);
        writer.WriteInt32(question.BrokerId);
        writer.WriteInt64(question.BrokerEpoch);
    }

    private static void Write(MessageWriter writer, LogReport report)
    {
        Write(writer, report.Question);
        writer.WriteInt64(report.Log.End);
        writer.WriteBoolean(report.Log.IsDamaged);
        WritePairs(writer, report.Log.Epochs);
        WritePairs(writer, report.Log.Covered);
    }

    private static void WriteStart(MessageWriter writer, LogReport report)
    {
        writer.WriteInt64(report.Log.DeletedBelow);
        writer.WriteInt64(report.Log.Deletion?.Offset ?? 0);
        writer.WriteInt32(report.Log.Deletion?.Epoch ?? -1);
        writer.WriteInt32(report.Log.EmptiedInEpoch ?? -1);
    }

    private static (long DeletedBelow, RecordDeletion? Deletion, int? EmptiedInEpoch) ReadStart(ref MessageReader reader)
    {
        long deletedBelow = reader.ReadInt64();
        var deletion = new RecordDeletion(reader.ReadInt64(), reader.ReadInt32());
        return (deletedBelow, deletion.Offset > 0 ? deletion : null, reader.ReadInt32() is >= 0 and var epoch ? epoch : null);
    }

    private static void WritePairs(MessageWriter writer, ImmutableArray<(int, long)> pairs)
    {
        writer.WriteInt8((sbyte)pairs.Length);
        foreach (var (key, value) in pairs)
        {
            writer.WriteInt32(key);
            writer.WriteInt64(value);
        }
    }

    private static LogQuestion ReadQuestion(ref MessageReader reader) =>
        new(reader.ReadUuid(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64());

    private static LogReport ReadReport(ref MessageReader reader)
    {
        LogQuestion question = ReadQuestion(ref reader);
        long end = reader.ReadInt64();
        bool isDamaged = reader.ReadBoolean();
        var epochs = ReadPairs(ref reader);
        return new LogReport(question, new ReplicaLog(end, epochs) { IsDamaged = isDamaged, Covered = ReadPairs(ref reader) });
    }

    private static ImmutableArray<(int, long)> ReadPairs(ref MessageReader reader)
    {
        var pairs = ImmutableArray.CreateBuilder<(int, long)>(Math.Max(0, (int)reader.ReadInt8()));
        while (pairs.Count < pairs.Capacity)
        {
            pairs.Add((reader.ReadInt32(), reader.ReadInt64()));
        }

        return pairs.MoveToImmutable();
    }
}
