using System.Buffers;
using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Operations.Filters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Consuming;

/// <summary><c>barnabas consume</c>: prints a topic's records. Kafka has no such tool.</summary>
internal sealed class ConsumeTool : Tool
{
    private const string End = "end";
    private const int BytesPerWrite = 1 << 20;

    private static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(1);

    private readonly ArrayBufferWriter<byte> _buffer = new(1 << 16);

    public ConsumeTool() =>
        Connection = new Connection { HasDefaults = true, Registry = Registry, OnlyReads = parsed => !parsed.Has(Group) };

    internal override string Name => "consume";

    internal override string Summary =>
        "Prints a topic's records, and then waits for more.\nIn a pipe it prints only the values. --output json keeps every byte.";

    internal override string[] Examples =>
    [
        "orders",
        "orders --last 10",
        "orders -p 2 --offset 40 -n 1",
        "orders --since 1h --until now",
        "orders --until end --key alice",
        "orders --until end --filter '.total>100 header.source=web'",
        "prices --latest",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Count, Last, Offset, Since, Until, Follow, Key, Filter, Latest, MaxMemory, Partition, Group, Uncommitted, Registry, Decode, Raw,
        UnquotedNumbers, .. Connection.All,
    ];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Connection Connection { get; }

    private Argument<string> Topic { get; } = Flags.Word("topic", "What to read.");

    private Option<long?> Count { get; } = Flags.LongNumber("--count", "n", "Ends after this many records.").Or("-n");

    private Option<long?> Offset { get; } = Flags.LongNumber("--offset", "n", "Starts at this offset of one partition.");

    private Option<int?> Last { get; } = Flags.Number("--last", "n", "Prints only the topic's newest records, oldest first, and ends.");

    private Option<string?> Since { get; } = Flags.Text("--since", "time", "Starts at now, a while ago such as 2h, or a time such as 2026-01-31T12:00 (UTC).");

    private Option<string?> Until { get; } = Flags.Text(
        "--until", "time", "Ends just before such a time, so that consecutive slices do not overlap, or with 'end' after the records that are there now.");

    private Option<bool> Follow { get; } = Flags.Switch("--follow", "Waits for more after --last.").Or("-f");

    private Option<string?> Key { get; } = Flags.Text("--key", "text", "Only records with exactly this key, also after decoding.").Or("-k");

    private Option<string[]> Filter { get; } = Flags.Texts(
        "--filter",
        "conditions",
        "Only records that match, as in the console: any text, key=alice, header.source=web or .total>100. If repeated, all must match.");

    private Option<bool> Latest { get; } = Flags.Switch("--latest", "Prints only the current value of each key, without deleted keys, and ends.");

    private Option<string?> MaxMemory { get; } =
        Flags.Text("--max-memory", "size", $"The memory that --latest may use, such as 2GiB (default: {new ByteCount(LatestRecords.DefaultMaxBytes)}).");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "n", "Only this partition.").Or("-p");

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "Reads as a member of this group, and commits what it has printed.").Or("-g");

    private Option<bool> Uncommitted { get; } = Flags.Switch("--uncommitted", "Also prints the records of open and aborted transactions.");

    private Option<string?> Registry { get; } = Flags.Text(
        "--schema-registry", "url", "Decodes records by their schemas (default: the cluster's registry, except with --output json).");

    private Option<bool> Decode { get; } = Flags.Switch("--decode", "Decodes records with --output json too, so that you can edit their fields.");

    private Option<bool> UnquotedNumbers { get; } = Flags.Switch(
        "--unquoted-numbers", "With --output json, prints large decoded numbers as numbers, although jq 1.6 and JavaScript round them.");

    private Option<bool> Raw { get; } = Flags.Switch("--raw", "Does not decode records by their schemas.");

    internal override string RightsOf(Invocation run) =>
        $"Read on the topic {run.Get(Topic)}" + (run.Get(Group) is { } group ? $" and on the group {group}" : "");

    internal override async Task<int> RunAsync(Invocation run)
    {
        Check(run);
        RecordFilter? filter = run.Has(Filter) || run.Has(Key) ? new RecordFilter(run.All(Filter), run.Get(Key)) : null;
        long? since = run.Get(Since) is { } first and not "start" ? TimeArguments.Past(Since.Name, first, run.Context.NowMs) : null;

        // A search for now would leave out the records of a producer whose clock is ahead.
        long? until = run.Get(Until) is { } last and not (End or "now") ? TimeArguments.Past(Until.Name, last, run.Context.NowMs, End) : null;
        if (since > until)
        {
            throw new UsageException($"{Since.Name} is later than {Until.Name}.");
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        ConsumerOptions options = await OptionsAsync(run).ConfigureAwait(false);
        var missed = new MissedRecords(run.Context.Error, promised: null);
        var compacted = new CompactedRanges(missed, run.Cancellation);
        await using var consumer = new KafkaConsumer<byte[]?, byte[]?>(options with { ResetPolicy = missed, OnCompacted = compacted.Note });
        var topic = await KnownTopic.DescribeAsync(run, admin, run.Get(Topic)).ConfigureAwait(false);
        int partitionCount = topic.Partitions.Length;
        TopicPartition[] partitions = KnownTopic.PartitionsOf(topic, run.Get(Partition));
        if (!run.Has(Group))
        {
            // The consumer connects while the offsets are looked up. It reads nothing before its first poll.
            consumer.Assign(partitions);
            consumer.Cluster.BeginConnecting(partitions.Select(id => topic.Partitions[id.Partition].Leader).OfType<BrokerNode>().Distinct());
        }

        var leaders = TopicDescriptionCalls.LeadersOf(topic);
        ConsumeRange range = await ConsumeRange.FindAsync(run, admin, partitions, options.IsolationLevel, since, until, run.Has(Group), leaders)
            .ConfigureAwait(false);
        await admin.DisposeAsync().ConfigureAwait(false);
        range = run.Get(Offset) is { } offset ? range.From(offset) : range;
        missed.Promised = Follows(run) ? null : range;

        // Records without a schema need no registry.
        var registry = new Lazy<ToolRegistry?>(() => Blocking.Wait(() => OpenRegistryAsync(run, options)));
        IRecordFormatter formatter = FormatterOf(run, partitionCount, () => registry.Value);
        RecordMatcher? matcher = filter is null
            ? null
            : new RecordMatcher(filter, () => run.Has(Raw) ? null : registry.Value?.Call, run.Context.Time, run.Cancellation)
            {
                OnWarning = run.Context.Error.WriteLine,
            };
        bool isLatest = run.Has(Latest);
        Predicate<ConsumerRecord<byte[]?, byte[]?>> matches = record => !range.IsTooOld(record) && matcher?.Matches(record) != false;

        // A record that does not match still replaces its key's value.
        var reader = new RangeReader(consumer, options, missed, run.Cancellation)
        {
            IsWanted = record => !range.IsTooNew(record) && (isLatest || matches(record)),
        };
        try
        {
            LatestRecords? latest = isLatest ? new LatestRecords(matches, MaxBytesOf(run)) : null;
            Action<List<ConsumerRecord<byte[]?, byte[]?>>> take = latest is null
                ? records => Print(run, formatter, records)
                : records => records.ForEach(latest.Add);
            await ReadAsync(run, consumer, reader, range, take).ConfigureAwait(false);

            // The other runs promise no state of the present, or leave the rest to a later run.
            if (until is null && !Follows(run) && !run.Has(Last) && !run.Has(Group))
            {
                await compacted.ReadOnAsync(consumer, reader, range, take).ConfigureAwait(false);
            }

            // A missed record may be a tombstone, so no latest value is printed before the range is known to be complete.
            missed.RequireNone();
            if (latest is not null)
            {
                PrintLatest(run, formatter, latest);
            }

            if (run.Has(Filter) && matcher is { HasMatched: false })
            {
                run.Context.Error.WriteLine($"No record matches. The filter was read as: {filter!.Meaning}");
            }
        }
        catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested && Follows(run))
        {
            // That is the only way to end it.
        }
        finally
        {
            if (registry.IsValueCreated)
            {
                registry.Value?.Dispose();
            }
        }

        return 0;
    }

    private bool Follows(Invocation run) => run.Has(Follow) || !(run.Has(Last) || run.Has(Until) || run.Has(Latest));

    private void Check(Invocation run)
    {
        if (run.Get(Last) < 0)
        {
            throw new UsageException($"{Last.Name} is {run.Get(Last)}: write the number without a sign.");
        }

        if (run.Get(Count) < 1)
        {
            throw new UsageException($"{Count.Name} is {run.Get(Count)}; it is at least 1.");
        }

        if (run.Has(Last))
        {
            run.Refuse(Last.Name, Count, Offset);
        }

        if (run.Has(Raw))
        {
            run.Refuse(Raw.Name, Decode, Registry);
        }

        if (run.Has(Until))
        {
            run.Refuse(Until.Name, Follow);
        }

        if (run.Has(Latest))
        {
            run.Refuse(Latest.Name, Last, Follow);
        }
        else if (run.Has(MaxMemory))
        {
            throw new UsageException($"{MaxMemory.Name} needs {Latest.Name}.");
        }

        // The group would commit records that nobody has seen.
        if (run.Has(Group))
        {
            run.Refuse(Group.Name, Last, Offset, Since, Key, Filter, Latest, Partition);
        }
    }

    private async Task<ConsumerOptions> OptionsAsync(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        properties.TryAdd("client.id", "barnabas-consume");
        properties.TryAdd("max.poll.records", "5000");
        properties.TryAdd("fetch.max.bytes", $"{8 << 20}");
        properties.TryAdd("metadata.max.age.ms", "10000");
        ConsumerOptions options = await Connection.ConsumerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return options with
        {
            GroupId = run.Get(Group),
            GroupInstanceId = null,
            EnableAutoCommit = run.Has(Group),
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AllowAutoCreateTopics = false,
            IsolationLevel = run.Has(Uncommitted) ? IsolationLevel.ReadUncommitted : IsolationLevel.ReadCommitted,
            FetchMaxWaitMs = Follows(run) ? options.FetchMaxWaitMs : (int)RangeReader.ShortPoll.TotalMilliseconds,
            KeyDeserializer = Deserializers.Bytes,
            ValueDeserializer = Deserializers.Bytes,
        };
    }

    private async Task<ToolRegistry?> OpenRegistryAsync(Invocation run, ConsumerOptions options)
    {
        if (ToolRegistry.Named(run, Connection, options.SchemaRegistry) is { } named)
        {
            return named;
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        ToolRegistry? local = await LocalRegistry.FindUsedAsync(run, admin).ConfigureAwait(false);
        return local is null && run.Has(Decode) ? throw new UsageException($"{Decode.Name} needs {Registry.Name} here.") : local;
    }

    private IRecordFormatter FormatterOf(Invocation run, int partitionCount, Func<ToolRegistry?> registry)
    {
        OutputForm form = run.Results.Form;
        Dictionary<string, string> properties = new() { ["null.literal"] = "", ["print.key"] = $"{form == OutputForm.Table}" };
        IRecordFormatter formatter = form switch
        {
            OutputForm.Json => new JsonRecordFormatter(properties, run.Context.IsTerminal) { PartitionCount = partitionCount },
            OutputForm.Table => new TerminalRecordFormatter(),
            _ => new RecordFormatter(properties),
        };
        bool decodes = form == OutputForm.Json ? run.Has(Decode) || run.Has(Registry) : !run.Has(Raw);
        return decodes
            ? new DecodingRecordFormatter(formatter, properties, requiresIds: false, registry, run)
            {
                NamesPlainValues = true,
                IsForEditing = form == OutputForm.Json && !run.Has(UnquotedNumbers),
            }
            : formatter;
    }

    private long MaxBytesOf(Invocation run) => run.Get(MaxMemory) is not { } size
        ? LatestRecords.DefaultMaxBytes
        : Units.Bytes(size) ?? throw new UsageException($"{MaxMemory.Name} is '{size}': write a size such as 2GiB.");

    private void PrintLatest(Invocation run, IRecordFormatter formatter, LatestRecords latest)
    {
        foreach (string note in latest.Notes())
        {
            run.Context.Error.WriteLine(note);
        }

        Print(run, formatter, latest.Values().Take(int.CreateSaturating(run.Get(Count) ?? long.MaxValue)));
    }

    private async Task ReadAsync(
        Invocation run,
        KafkaConsumer<byte[]?, byte[]?> consumer,
        RangeReader reader,
        ConsumeRange range,
        Action<List<ConsumerRecord<byte[]?, byte[]?>>> print)
    {
        string topic = run.Get(Topic);
        reader.Room = run.Has(Latest) ? long.MaxValue : run.Get(Count) ?? long.MaxValue;
        if (run.Has(Group))
        {
            consumer.Subscribe([topic]);
        }
        else if (run.Get(Last) is { } count)
        {
            print(await new LastRecords(reader, range.Starts, range.Ends, count).FindAsync().ConfigureAwait(false));
            reader.Start(range.Ends);
        }
        else
        {
            reader.Start(range.Starts);
        }

        while (Follows(run) && reader.Room > 0)
        {
            await reader.PollAsync(LongPoll, ends: null, print).ConfigureAwait(false);
            int partitions = consumer.Cluster.View.FindTopic(topic)?.Partitions.Length ?? 0;
            if (!run.Has(Group) && !run.Has(Partition) && partitions > consumer.Assignment.Count)
            {
                consumer.Assign([.. Enumerable.Range(0, partitions).Select(index => new TopicPartition(topic, index))]);
            }
        }

        await reader.ReadAsync(range.Ends, print).ConfigureAwait(false);
        if (run.Has(Group))
        {
            await consumer.CommitAsync(run.Cancellation).ConfigureAwait(false);
        }
    }

    private void Print(Invocation run, IRecordFormatter formatter, IEnumerable<ConsumerRecord<byte[]?, byte[]?>> records)
    {
        _buffer.ResetWrittenCount();
        foreach (var record in records)
        {
            try
            {
                formatter.Write(record, _buffer);
            }
            catch (FormatException e)
            {
                run.Context.Output.Write(_buffer.WrittenSpan);
                throw new ToolException($"Stopped at offset {record.Offset} of {record.TopicPartition}. {e.Message} --raw shows its bytes.", e);
            }

            if (_buffer.WrittenCount >= BytesPerWrite)
            {
                run.Context.Output.Write(_buffer.WrittenSpan);
                _buffer.ResetWrittenCount();
            }
        }

        run.Context.Output.Write(_buffer.WrittenSpan);
        run.Context.Output.Flush();
    }
}
