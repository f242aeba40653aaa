using System.Text.Json;
using Barnabas.Schemas.Registry.Records;

namespace Barnabas.Schemas.Registry;

/// <summary>
/// What a prefix of <c>_schemas</c> says. Immutable and thread-safe. Replay checks no rule, because after compaction a deletion may come
/// without what it deletes, and a schema before the one that it refers to.
/// </summary>
internal sealed class RegistryState
{
    private const int IdGapSize = 10_000;
    private const int MaxRepairs = 500;

    /// <summary>A context keeps its highest id, and so its name, even without subjects.</summary>
    private const int BytesPerContext = 4 * SubjectName.MaxLength;

    private readonly long _sequence;

    private RegistryState(Catalog catalog, ScopeSettings settings, IdCounters ids, KeySpellings keys, long sequence) =>
        (Catalog, Settings, Ids, Keys, _sequence) = (catalog, settings, ids, keys, sequence);

    public static RegistryState Empty { get; } = new(Catalog.Empty, ScopeSettings.Empty, IdCounters.Empty, KeySpellings.Empty, 0);

    public Catalog Catalog { get; }

    public ScopeSettings Settings { get; }

    public IdCounters Ids { get; }

    public KeySpellings Keys { get; }

    public int SubjectCount => Catalog.LiveSubjectCount;

    public int SchemaCount => Catalog.SchemaCount;

    /// <summary>An estimate of its memory.</summary>
    public long Bytes => Catalog.Size.Bytes + Settings.Bytes + ((long)BytesPerContext * Ids.Highest.Count);

    /// <summary>The highest id of any context.</summary>
    public int HighestId => Ids.Highest.Values.DefaultIfEmpty().Max();

    /// <summary>Returns this state with another <see cref="IdCounters.Floor"/>.</summary>
    public RegistryState WithIdsAbove(int floor) => new(Catalog, Settings, Ids with { Floor = floor }, Keys, _sequence);

    /// <summary>Replays a record, whatever it contains.</summary>
    /// <param name="key">Empty if the record has none.</param>
    /// <param name="value">Empty for a tombstone.</param>
    /// <param name="problem">What is wrong with the record, for the log.</param>
    public RegistryState Apply(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out string? problem)
    {
        RecordKey parsed;
        try
        {
            parsed = RecordKey.Parse(key);
        }
        catch (JsonException failure)
        {
            problem = $"The record is skipped because its key is damaged: {failure.Message}";
            return this;
        }

        try
        {
            // Karapace takes these two values for tombstones.
            return Apply(parsed, key, value.SequenceEqual("null"u8) || value.SequenceEqual("\"\""u8) ? [] : value, out problem);
        }
        catch (JsonException failure)
        {
            problem = $"The record is skipped because the value of {parsed} is damaged: {failure.Message}";

            // Compaction will replace the version that this key had, which may be the one with the highest id.
            string context = parsed.Subject.Context;
            return parsed.Type == RecordKey.Schema ? With(ids: Ids.Seen(context, RecordValues.SalvageId(value)).Endanger(context)) : this;
        }
    }

    /// <summary>
    /// The records that keep compaction from changing this state: markers of highest ids, and tombstones that an earlier registry left out.
    /// They change no response. A long list comes in parts, so append them until there are none.
    /// </summary>
    public IReadOnlyList<RegistryRecord> Repairs() => Ids.AtRisk.IsEmpty && Keys.Leftovers.IsEmpty ? [] :
    [
        .. Ids.AtRisk.Take(MaxRepairs).Select(context => RecordValues.IdMarker(context, Ids.HighestIn(context))),
        .. Keys.Leftovers.OrderBy(key => (key.Subject, key.Version, key.Type == RecordKey.Config)).Take(MaxRepairs).SelectMany(Keys.Tombstones),
    ];

    /// <summary>
    /// The markers that make new ids begin 10,000 higher. Records and clients may have the ids of schemas that a backup or a
    /// standby lacks.
    /// </summary>
    public IEnumerable<RegistryRecord> IdGap() =>
        from context in Ids.Highest.Keys.Union([SubjectName.DefaultContext]).Order(StringComparer.Ordinal)
        let highest = Ids.HighestIn(context)
        select RecordValues.IdMarker(context, highest + Math.Min(IdGapSize, (int.MaxValue - highest) / 2));

    /// <summary>Whether a live version of the topic's subject has this id. Only the first call for a record's name allocates, to parse its schema.</summary>
    public bool IsRegistered(int id, string topic, bool isKey, SubjectNameStrategy strategy) =>
        TopicSubjects.Contain(this, id, default, topic, isKey, strategy);

    /// <summary>The same for a GUID.</summary>
    public bool IsRegistered(Guid guid, string topic, bool isKey, SubjectNameStrategy strategy) =>
        TopicSubjects.Contain(this, null, guid, topic, isKey, strategy);

    private RegistryState Apply(RecordKey key, ReadOnlySpan<byte> spelling, ReadOnlySpan<byte> value, out string? problem)
    {
        problem = null;
        switch (key.Type)
        {
            case RecordKey.Schema:
                return ApplySchema(key, spelling, value, out problem);
            case RecordKey.Config:
                return With(
                    settings: Settings.WithConfig(key.Subject, value.IsEmpty ? null : new ScopeConfig(RegistryJson.ParseObject(value))),
                    keys: Keys.After(key, spelling, value.IsEmpty, Settings.Configs.ContainsKey(key.Subject)));
            case RecordKey.Mode:
                string? mode = value.IsEmpty ? null : RegistryJson.ParseObject(value).Text("mode") ?? throw new JsonException("It has no mode.");
                return With(
                    settings: Settings.WithMode(key.Subject, mode),
                    keys: Keys.After(key, spelling, value.IsEmpty, Settings.Modes.ContainsKey(key.Subject)));
            case RecordKey.DeleteSubject when !value.IsEmpty:
                int upTo = RegistryJson.ParseObject(value).Number("version") ?? throw new JsonException("It has no version.");
                var deleted = Catalog[key.Subject].Versions.Where(version => !version.Deleted && version.Version <= upTo);
                return With(catalog: deleted.Aggregate(Catalog, (catalog, version) => catalog.Put(version with { Deleted = true })));
            case RecordKey.Noop when key.Subject.Name == RecordKey.IdMarker:
                int highest = value.IsEmpty ? 0 : RegistryJson.ParseObject(value).Number(RecordValues.HighestIdMember) ?? 0;
                return With(ids: Ids.WithMarker(key.Subject.Context, highest).Review(key.Subject.Context, Catalog));

            // CLEAR_SUBJECT frees the ids of soft-deleted versions for an import. Old records may carry them, so we keep them.
            case RecordKey.DeleteSubject or RecordKey.ClearSubject or RecordKey.Noop or RecordKey.Context:
                return this;
            default:
                problem = "The record is skipped because its keytype is unknown.";
                return this;
        }
    }

    private RegistryState ApplySchema(RecordKey key, ReadOnlySpan<byte> spelling, ReadOnlySpan<byte> value, out string? problem)
    {
        string context = key.Subject.Context;
        var version = value.IsEmpty ? null : RecordValues.ReadSchema(key, value, Catalog.Size.Shared) with { Sequence = _sequence };
        var catalog = version is null ? Catalog.Remove(key.Subject, key.Version) : Catalog.Put(version);
        problem = version is not null && Catalog.WithId(context, version.Id).First is { } other && other.Schema.Identity != version.Schema.Identity
            ? $"Id {version.Id} stands for different schemas in {key} " +
                $"and in version {other.Version} of subject '{other.Subject}'. Records with it may be misread."
            : null;
        return With(
            catalog: catalog,
            ids: Ids.Seen(context, version?.Id ?? 0).Review(context, catalog),
            keys: Keys.After(key, spelling, value.IsEmpty, Catalog[key.Subject].Find(key.Version, includeDeleted: true) is not null));
    }

    private RegistryState With(Catalog? catalog = null, ScopeSettings? settings = null, IdCounters? ids = null, KeySpellings? keys = null) =>
        new(catalog ?? Catalog, settings ?? Settings, ids ?? Ids, keys ?? Keys, _sequence + 1);
}
