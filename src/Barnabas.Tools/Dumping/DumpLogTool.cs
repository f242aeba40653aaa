using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Dumping;

/// <summary><c>kafka-dump-log</c>: shows the contents of the files in a partition's directory. Needs no broker.</summary>
/// <param name="isPublicKey">Whether the value of a broker's configuration key may be shown. The executable has the table of keys.</param>
internal sealed class DumpLogTool(Predicate<string> isPublicKey) : Tool
{
    private const int StandardMessageSize = 5 * 1024 * 1024;

    internal override string Name => "dump-log";

    internal override string Summary => "Shows and checks segments, indexes and snapshots on disk; needs no broker.";

    internal override string[] Examples =>
    [
        "--files /var/lib/barnabas/orders-0/00000000000000000000.log --print-data-log",
        "--files /var/lib/barnabas/orders-0/00000000000000000000.index --verify-index-only",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Files, PrintDataLog, DeepIteration, SkipRecordMetadata, MaxBytes, MaxMessageSize, VerifyIndexOnly, IndexSanityCheck,
        KeyDecoder, ValueDecoder, OffsetsDecoder, TransactionLogDecoder, ClusterMetadataDecoder, RemoteLogMetadataDecoder, ShareGroupStateDecoder,
    ];

    /// <summary>Says why the files in a directory may be incomplete, or returns null. The executable knows journals.</summary>
    internal Func<string, string?> WarnOfLog { get; init; } = static _ => null;

    internal Option<string?> Files { get; } = Flags.Text("--files", "f1,f2", "The files: .log, .checkpoint, .index, .timeindex, .txnindex, .snapshot.");

    internal Option<bool> PrintDataLog { get; } = Flags.Switch("--print-data-log", "Shows keys and values of records.");

    internal Option<bool> DeepIteration { get; } = Flags.Switch("--deep-iteration", "Shows every record of a batch; implied by --print-data-log and by a decoder.");

    internal Option<bool> SkipRecordMetadata { get; } = Flags.Switch("--skip-record-metadata", "Shows only the keys and values of records.");

    internal Option<int?> MaxBytes { get; } = Flags.Number("--max-bytes", "bytes", "The maximum number of bytes to read from each segment.");

    internal Option<int?> MaxMessageSize { get; } = Flags.Number("--max-message-size", "bytes", "The largest batch that an index entry may point to (default: 5242880).");

    internal Option<bool> VerifyIndexOnly { get; } = Flags.Switch("--verify-index-only", "Verifies indexes against the segment without showing them.");

    internal Option<bool> IndexSanityCheck { get; } = Flags.Switch("--index-sanity-check", "Runs only the index checks that a broker runs at startup.");

    internal Option<string?> KeyDecoder { get; } = Flags.TextOrNothing("--key-decoder-class", "class", "How keys are read: StringDecoder, IntegerDecoder, LongDecoder or DefaultDecoder.");

    internal Option<string?> ValueDecoder { get; } = Flags.TextOrNothing("--value-decoder-class", "class", "How values are read, as for keys.");

    internal Option<bool> OffsetsDecoder { get; } = Flags.Switch("--offsets-decoder", "Decodes the records of __consumer_offsets.");

    internal Option<bool> TransactionLogDecoder { get; } = Flags.Switch("--transaction-log-decoder", "Decodes the records of __transaction_state.");

    internal Option<bool> ClusterMetadataDecoder { get; } = Flags.Switch("--cluster-metadata-decoder", "Decodes the records of __cluster_metadata.");

    internal Option<bool> RemoteLogMetadataDecoder { get; } = Flags.Switch("--remote-log-metadata-decoder", "Decodes the records of __remote_log_metadata.");

    internal Option<bool> ShareGroupStateDecoder { get; } = Flags.Switch("--share-group-state-decoder", "Decodes the records of __share_group_state.");

    internal override Task<int> RunAsync(Invocation run)
    {
        Option[] decoders = [OffsetsDecoder, TransactionLogDecoder, ClusterMetadataDecoder, RemoteLogMetadataDecoder, ShareGroupStateDecoder];
        if (decoders.Count(run.Has) > 1)
        {
            throw new UsageException($"Only one of {string.Join(", ", decoders.Where(run.Has).Select(static option => option.Name))} can be used.");
        }

        string[] files = run.Require(Files).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        bool printsData = run.Has(PrintDataLog) || run.Has(KeyDecoder) || run.Has(ValueDecoder) || decoders.Any(run.Has);
        var options = new DumpOptions(
            printsData ? TextsOf(run) : null,
            IsDeep: printsData || run.Has(DeepIteration),
            HasRecordMetadata: !run.Has(SkipRecordMetadata),
            MaxBytes: run.Get(MaxBytes) ?? int.MaxValue,
            MaxMessageSize: run.Get(MaxMessageSize) ?? StandardMessageSize,
            VerifyOnly: run.Has(VerifyIndexOnly),
            SanityOnly: run.Has(IndexSanityCheck));
        var dump = new Dump(run);
        var logs = files.Select(static file => Path.GetDirectoryName(Path.GetFullPath(file))).OfType<string>().Distinct();
        foreach (string warning in logs.Select(WarnOfLog).OfType<string>().Distinct())
        {
            dump.ReportProblem("Warning:", warning, isError: false);
        }

        foreach (string file in files)
        {
            run.Cancellation.ThrowIfCancellationRequested();
            bool mayShowSecrets = options.Texts is PlainRecordTexts && MetadataRecordTexts.AreIn(file);
            DumpFile(run, dump, mayShowSecrets ? options with { Texts = new MetadataRecordTexts(isPublicKey, options.Texts) } : options, file);
        }

        return Task.FromResult(dump.Finish());
    }

    private static void DumpFile(Invocation run, Dump dump, DumpOptions options, string file)
    {
        dump.Begin(file);
        try
        {
            switch (Path.GetExtension(file))
            {
                case ".log" or ".checkpoint":
                    new SegmentDump(dump, options, run.Cancellation).Run(file);
                    break;
                case ".index":
                    new OffsetIndexDump(dump, options).Run(file);
                    break;
                case ".timeindex":
                    new TimeIndexDump(dump, options).Run(file);
                    break;
                case ".txnindex":
                    TransactionIndexDump.Run(dump, file);
                    break;
                case ".snapshot":
                    ProducerSnapshotDump.Run(dump, file);
                    break;
                default:
                    run.Context.Error.WriteLine($"Ignoring unknown file {file}");
                    break;
            }
        }
        catch (Exception e) when (e is UnauthorizedAccessException || (e is IOException and not OutputException))
        {
            throw new ToolException($"{file} cannot be read: {e.Message}", e);
        }
    }

    private IRecordTexts TextsOf(Invocation run) =>
        run.Has(OffsetsDecoder) ? new CoordinatorRecordTexts("group")
        : run.Has(TransactionLogDecoder) ? new CoordinatorRecordTexts("transaction")
        : run.Has(ShareGroupStateDecoder) ? new CoordinatorRecordTexts("share")
        : run.Has(ClusterMetadataDecoder) ? new MetadataRecordTexts(isPublicKey)
        : run.Has(RemoteLogMetadataDecoder) ? new RemoteLogMetadataTexts()
        : new PlainRecordTexts(PlainDecoder.Find(KeyDecoder.Name, run.Get(KeyDecoder)), PlainDecoder.Find(ValueDecoder.Name, run.Get(ValueDecoder)));
}
