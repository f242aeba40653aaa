using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Records;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Settings;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;

namespace Barnabas.Operations.Records;

/// <summary>
/// Checks records against their target's schemas, retention and partitions, and returns what to send. Blocks while it
/// fetches a schema or older records. Owned by one thread.
/// </summary>
internal sealed class RecordImport
{
    private const string AheadSetting = "message.timestamp.after.max.ms";

    private readonly ImportOptions _options;
    private readonly bool _hasRegistry;
    private readonly PartImport _keys, _values, _headers;
    private readonly HashSet<string> _warnings = [];
    private readonly HashSet<string> _usedSchemas = [];
    private readonly HashSet<string?> _reasonsToMove = [];
    private readonly Dictionary<(string? Topic, int Partition), long> _lastOffsets = [];
    private readonly Dictionary<int, long> _sizes = [];
    private string? _expiresSoon, _exceedsSize;

    public RecordImport(ImportOptions options, RegistryClient? registry, CancellationToken cancellation)
    {
        _options = options;
        _hasRegistry = registry is not null;
        _keys = new PartImport(isKey: true, For(options.KeyType), SchemasOf("key"), Warn) { OnEncoded = NoteSchema };
        _values = new PartImport(isKey: false, For(options.ValueType), SchemasOf("value"), Warn) { OnEncoded = NoteSchema };
        _headers = new PartImport(isKey: false, options with { Sample = TopicSample.None, ValueType = null }, schemas: null, Warn);

        ImportOptions For(string? type) => type is null ? options : options with { IsRaw = false };

        TargetSchemas? SchemasOf(string part) => registry is null
            ? null
            : new TargetSchemas(registry, options.Topic, $"{options.Topic}-{part}", Warn, cancellation)
            {
                BeforeParsing = options.BeforeParsing,
            };
    }

    public required int PartitionCount { get; init; }

    /// <summary>The target's settings; null if they are unknown.</summary>
    public required ConfigDescription? Settings { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Receives each warning once.</summary>
    public required Action<string> OnWarning { get; init; }

    /// <summary>Receives the name of each schema that has encoded text, once.</summary>
    public Action<string>? OnSchema { get; init; }

    /// <summary>Whether the checks may ask the registry, or search the topic.</summary>
    public bool MayBlock => (_hasRegistry && !_options.IsAllRaw) || Placement.MayBlock;

    public KeyPlacement Placement => field ??= new KeyPlacement(
        _options, _options.Sample.JudgeHashes(), key => _options.Sample.History?.Search(key) ?? new KeyPlaces(), PartitionCount, Warn);

    /// <summary>Whether the target's brokers give each record their own time.</summary>
    public bool ReplacesTimestamps => TimestampType == "LogAppendTime";

    private string Topic => _options.Topic;

    private string TimestampType => field ??= Settings?.Find("message.timestamp.type")?.Value ?? "";

    private Retention? Retention => field ??= DescribedRetention.Of(Settings);

    /// <summary>A broker would refuse the whole batch of a record beyond this limit, and leave a gap among the sent lines.</summary>
    private long? MaxAheadMs =>
        field ??= long.TryParse(Settings?.Find(AheadSetting)?.Value, CultureInfo.InvariantCulture, out long limit) ? limit : long.MaxValue;

    /// <inheritdoc cref="PartImport.NeedsJson"/>
    public bool NeedsJson() => _values.NeedsJson();

    /// <inheritdoc cref="PartImport.UsesSchema"/>
    public bool KeysUseSchema() => _keys.UsesSchema();

    /// <inheritdoc cref="TypeChoice.MessageFor"/>
    public string? MessageFor(ParsedSchema schema, bool isKey) => (isKey ? _keys : _values).MessageFor(schema);

    /// <inheritdoc cref="PartImport.WithIdOfKeys"/>
    public SchemaCodec WithIdOfKeys(SchemaCodec latest, string subject) => _keys.WithIdOfKeys(latest, subject);

    /// <summary>For plain input, which has no timestamp or partition of its own. Does not change the headers.</summary>
    /// <exception cref="FormatException">The record is refused. The message says why, and how to override the check.</exception>
    public PreparedRecord Prepare(byte[]? key, byte[]? value, Headers? headers)
    {
        if (_keys.Encodes(key) || _values.Encodes(value))
        {
            headers = headers is null ? [] : new Headers(headers);
            key = _keys.BytesOf(new ExportPart(key), headers);
            value = _values.BytesOf(new ExportPart(value), headers);
        }

        return Placed(new ProducerRecord<byte[]?, byte[]?>(Topic, _options.Partition, null, key, value, headers));
    }

    /// <exception cref="FormatException">The record is refused. The message says why, and how to override the check.</exception>
    public PreparedRecord Prepare(in ExportRecord record)
    {
        var headers = new Headers();
        foreach (var (name, part) in record.Headers)
        {
            headers.Add(name, _headers.BytesOf(part, headers));
        }

        byte[]? key = _keys.BytesOf(record.Key, headers, isExported: record.Offset is not null);
        byte[]? value = _values.BytesOf(record.Value, headers, isExported: record.Offset is not null);
        long? timestamp = TimestampOf(record.Timestamp);
        string? reasonToMove = ReasonToMove(record, key);
        int? partition = _options.Partition ?? (_options.KeepsPartitions ?? reasonToMove is null ? OwnPartitionOf(record) : null);
        PreparedRecord prepared = Placed(new ProducerRecord<byte[]?, byte[]?>(Topic, partition, timestamp, key, value, headers));
        if (partition is null && _options.KeepsPartitions is null && PartitionCount > 1
            && record.Partition is { } own && own != prepared.Target && _reasonsToMove.Add(reasonToMove))
        {
            Warn($"Records move to other partitions, because {reasonToMove}. "
                + "Their keys choose the new ones; --keep-partitions prevents that.");
        }

        CheckOrder(record);
        CheckSize(prepared.Target ?? -1, (key?.Length ?? 0) + (value?.Length ?? 0));
        return prepared;
    }

    private static string Show(long timestamp) => timestamp <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? $"{DateTimeOffset.FromUnixTimeMilliseconds(timestamp):u}"
        : $"{timestamp}";

    private PreparedRecord Placed(ProducerRecord<byte[]?, byte[]?> record)
    {
        if (record is not { Partition: null, Key: { } key })
        {
            return new PreparedRecord(record, record.Partition, Copies: []);
        }

        var (partition, isByHash, further) = Placement.Place(key, isTombstone: record.Value is null);
        return new PreparedRecord(isByHash ? record : record with { Partition = partition }, partition, further is [] ? [] : Copy(record, further));

        static ProducerRecord<byte[]?, byte[]?>[] Copy(ProducerRecord<byte[]?, byte[]?> record, int[] partitions) =>
            Array.ConvertAll(partitions, other => record with { Partition = other });
    }

    private long? TimestampOf(long? timestamp)
    {
        if (_options.KeepsTimestamps is { } keeps)
        {
            return keeps ? timestamp : null;
        }

        if (timestamp is not (>= 0 and var written))
        {
            return timestamp;
        }

        long age = Time.GetUtcNow().ToUnixTimeMilliseconds() - written;
        if (Retention is not { } retention)
        {
            Warn($"The settings of {Topic} cannot be read. Apache Kafka deletes records that are older than the retention.");
        }
        else if (ReplacesTimestamps)
        {
            Warn($"{Topic} has message.timestamp.type=LogAppendTime, so the records get new timestamps.");
        }
        else if (-age > MaxAheadMs)
        {
            throw new FormatException($"its timestamp is {Show(written)}, which is further in the future than {Topic} allows "
                + $"with {AheadSetting}={MaxAheadMs}. Check the time zone, or {_options.NewTimestampsAdvice}.");
        }
        else if (age > retention.MaxAgeMs)
        {
            throw new FormatException(
                $"its timestamp is {Show(written)}, and {Topic} {retention}. "
                + "Barnabas counts that time from now, but on Apache Kafka the record could be deleted within minutes. "
                + $"Run 'barnabas topics set {Topic} retention=forever', or {_options.NewTimestampsAdvice}. "
                + "--keep-timestamps skips this check.");
        }
        else if (retention.MaxAgeMs - age < Math.Min(age, TimeSpan.MillisecondsPerDay))
        {
            Warn(_expiresSoon ??= $"{Topic} {retention}, so on Apache Kafka some of these records expire within a day.");
        }

        return timestamp;
    }

    private string? ReasonToMove(in ExportRecord record, byte[]? key) => record switch
    {
        { PartitionCount: null } or { Partition: null } => "the input does not say that its source has equally many",
        _ when record.PartitionCount != PartitionCount => "the source has another number of partitions",
        _ when record.KeyHash != ExportRecord.HashOf(key) => "their keys have changed",
        _ => null,
    };

    private int OwnPartitionOf(in ExportRecord record)
    {
        int partition = record.Partition ?? throw new FormatException("it has no partition.");
        return partition >= 0 && partition < PartitionCount
            ? partition
            : throw new FormatException($"{Topic} has no partition {partition}. Use --by-key to choose one by the key.");
    }

    private void CheckOrder(in ExportRecord record)
    {
        if (record is not { Partition: { } partition, Offset: { } offset })
        {
            return;
        }

        ref long last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lastOffsets, (record.Topic, partition), out _);
        if (offset < last)
        {
            Warn("The input has newer records before older ones, and is sent in that order, so a key may end with an "
                + "outdated value. Sort a download with: jq 'sort_by(.offset)'");
        }

        last = offset;
    }

    /// <summary>Only warns, because compression decides how much fits.</summary>
    private void CheckSize(int partition, int bytes)
    {
        if (Retention is { MaxBytes: < long.MaxValue } retention)
        {
            _sizes[partition] = _sizes.GetValueOrDefault(partition) + bytes;
            if (_sizes[partition] > retention.MaxBytes)
            {
                Warn(_exceedsSize ??= $"{Topic} {retention}. The input is larger, so retention may delete its first records.");
            }
        }
    }

    private void NoteSchema(string name)
    {
        if (_usedSchemas.Add(name))
        {
            OnSchema?.Invoke(name);
        }
    }

    private void Warn(string warning)
    {
        if (_warnings.Add(warning))
        {
            OnWarning(warning);
        }
    }
}
