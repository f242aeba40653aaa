using System.Runtime.CompilerServices;
using Barnabas.Broker;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.LogDirs;
using Barnabas.Cli.Restoring;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Cli.Storage;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>What <c>server start --kubernetes</c> adds to a node: its settings, its status, and preparing its volume.</summary>
internal sealed partial class PodNode
{
    private const int MaxMistakesShown = 20;

    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private readonly PodFiles _files;
    private readonly Release _release;
    private readonly int _id;
    private readonly ForeignSettings _foreign;
    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private volatile bool _hasData;
    private volatile bool _isAdmitted;
    private volatile KafkaBroker? _broker;
    private volatile DeclarationLoop? _declarations;
    private volatile ResizingLoop? _resizing;
    private volatile string? _refusal;
    private volatile StrongBox<long>? _founding;

    /// <exception cref="BrokerStartException">This is no pod of the chart, or its files cannot be read.</exception>
    public PodNode(PodFiles files, Func<string, string?> variable, TimeProvider time)
    {
        _files = files;
        _time = time;
        _startedAt = time.GetTimestamp();
        try
        {
            _release = files.ReadRelease();
            _id = _release.IdOf(variable("POD_NAME") ?? "");
            _foreign = new ForeignSettings(_id, _release, variable("POD_REVISION"), files);
            Properties = PodProperties.OfPod(_release, files, variable);
            files.RememberSecrets(_release);
            bool repeatsRestore = _release.Restore && File.Exists(Path.Combine(files.Data, DirectoryContents.RestoreFile));
            _hasData = !repeatsRestore && HoldsData(files.Data);
            _founding = _hasData && Founding.Read() is { } founding ? new StrongBox<long>(founding) : null;

            // These files outlast a restart of the container.
            File.Delete(files.StopRequest);
            File.Delete(files.StopClaim);
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            throw new BrokerStartException(failure.Message, failure);
        }
    }

    public Dictionary<string, string> Properties { get; }

    /// <summary>A separate method, so that other nodes do not load the tools.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static PodNode OfThisProcess() => new(new PodFiles(), Environment.GetEnvironmentVariable, TimeProvider.System);

    private PodStatus Volume => new(_id, _release.ClusterId) { HasData = _hasData, Founding = _founding?.Value };

    private VolumeFounding Founding => new(_files.Data);

    /// <summary>Thread-safe.</summary>
    public string Status(string? whyNotCaughtUp) => (Volume with
    {
        Revision = _foreign.Revision,
        UptimeMs = (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds,
        IsTerminating = File.Exists(_files.StopRequest),
        ClaimsStop = File.Exists(_files.StopClaim) || _foreign.ClaimsStop,
        Volumes = _files.LogDirectories.Count(),
        IsAdmitted = _isAdmitted,
        HasQuorum = _broker?.Quorum.CommittedVoters > 0,
        ReleaseHash = File.Exists(_files.ReleaseFile) ? Release.HashOf(_files.ReadReleaseText()) : null,
        AppliedHash = _declarations?.Applied.Hash,
        FinishedHash = _resizing?.FinishedHash,
        Mistakes = _declarations?.Applied.Mistakes is [_, ..] mistakes ? Describe(mistakes) : null,
        Error = _refusal ?? whyNotCaughtUp,
    }).ToJson();

    /// <summary>Called when the node has started.</summary>
    public void Attach(KafkaBroker broker, BrokerOptions options)
    {
        _broker = broker;
        _declarations = new DeclarationLoop(broker, _id, _files, options);
        broker.Checks.AddInstant("the declarations", _declarations.Check);
        _resizing = new ResizingLoop(broker, _id, _files, options);
    }

    /// <summary>Applies the declarations, if the node has started and that is its turn.</summary>
    public Task DeclareAsync(CancellationToken cancellation) => _declarations?.StepAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Fits the cluster to the release's size, on the same conditions.</summary>
    public Task ResizeAsync(CancellationToken cancellation) => _resizing?.StepAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Why the node has to stop, so that its next start can deal with it. Null if it need not.</summary>
    public async Task<string?> WhyRestartAsync(BrokerOptions options, CancellationToken cancellation)
    {
        if (new PodRecovery(_files).IsRequested)
        {
            return "a recovery of the quorum was requested";
        }

        if (FoundingRule.WhyOutdated(_release, Volume, await AskControllersAsync(cancellation)) is { } reason)
        {
            return reason;
        }

        return await _foreign.IsRestartDueAsync(options, cancellation)
            ? "it has started with the settings of another Helm release. Kubernetes starts it again with the present settings."
            : null;
    }

    /// <summary>Formats or restores an empty volume as soon as <see cref="EmptyVolumeRule"/> allows, and returns the node's options.</summary>
    public async Task<BrokerOptions> PrepareAsync(BrokerOptions options, CancellationToken cancellation)
    {
        var awaited = new AwaitedRetention(_release, _files.ReadReleaseText, options.Logging.CreateLogger<PodNode>());
        options = options with
        {
            ClusterId = _release.ClusterId,
            HasConfigurationFile = true,
            HasManagedQuorum = true,
            PausesCleanup = awaited.Includes,
            PauseRevision = awaited.Revision,
        };
        RestoreAs? wish = _release.Restore ? RestoreAs.Parse($"{_release.ClusterId} {_release.RestoreFlags}".TrimEnd()) : null;
        options = wish?.ApplyTo(options) ?? options;
        if (_hasData)
        {
            KeepFounding(options);
            RecoverIfRequested(options);
            await AwaitAdmissionAsync(options, cancellation);
            return options;
        }

        try
        {
            FirstStep step = await DecideAsync(options, cancellation);
            if (wish is null || !await TryRestoreAsync(new RestoreAtStart(options, wish, cancellation), step))
            {
                Format(options, step);
            }
        }
        catch (Exception failure) when (IsOfFiles(failure))
        {
            throw new BrokerStartException($"{_files.Data} cannot be formatted: {failure.Message}", failure);
        }

        // A new cluster gets no clients before its quorum can survive the loss of a volume.
        _hasData = true;
        await AwaitAdmissionAsync(options, cancellation);
        return options with { MinVoters = Math.Min(_release.Controllers, Release.SafeCount) };
    }

    private static bool IsOfFiles(Exception failure) =>
        failure is ToolException or IOException or UnauthorizedAccessException or InvalidDataException or RaftStorageException;

    /// <summary>What an interrupted formatting has left does not count.</summary>
    private static bool HoldsData(string directory) => File.Exists(Path.Combine(directory, MetaProperties.FileName))
        || DirectoryContents.Read(FileDisk.Instance, directory, null).HasOtherData
        || QuorumDirectory.Read(FileDisk.Instance, directory) is { HasRecords: true };

    /// <summary>The page needs no login, so it names topics only if everybody may list them.</summary>
    private string Describe(string[] mistakes) => _release.Auth
        ? $"Refused declarations: {mistakes.Length}. The log of {_release.PodOf(_id)} names them."
        : string.Join(' ', mistakes.Take(MaxMistakesShown));

    private void KeepFounding(BrokerOptions options)
    {
        try
        {
            if (_founding is not null && !Founding.IsKept)
            {
                Founding.Keep(_founding.Value);
            }
        }
        catch (IOException failure)
        {
            // A node with a full volume has to start.
            LogFoundingNotKept(options.Logging.CreateLogger<PodNode>(), failure.Message);
        }
    }

    /// <summary>A restored cluster has a new id, and the founding that its metadata brings along.</summary>
    private void ChooseFounding(FirstStep step, PodStatus[] others)
    {
        long? founding = others.Where(static other => other.HasData == true).Max(static other => other.Founding);
        if (step == FirstStep.Create && !_release.Restore)
        {
            founding = _time.GetUtcNow().ToUnixTimeMilliseconds();
        }

        Founding.Keep(founding);
        _founding = founding is null ? null : new StrongBox<long>(founding.Value);
    }

    private Task<PodStatus[]> AskControllersAsync(CancellationToken cancellation) =>
        PodStatus.AskAsync(_release, _files, Enumerable.Range(0, _release.Controllers).Except([_id]), cancellation);

    private async Task AwaitAdmissionAsync(BrokerOptions options, CancellationToken cancellation)
    {
        while (FoundingRule.WhyWaiting(_release, Volume, await AskControllersAsync(cancellation)) is { } reason)
        {
            if (reason != _refusal)
            {
                LogRefused(options.Logging.CreateLogger<PodNode>(), reason);
                _refusal = reason;
            }

            await Task.Delay(Backoff, options.Time, cancellation);
        }

        _refusal = null;
        _isAdmitted = true;
    }

    private void RecoverIfRequested(BrokerOptions options)
    {
        var recovery = new PodRecovery(_files);
        try
        {
            if (recovery.IsRequested)
            {
                string outcome = recovery.Fulfil(options.Configuration, new StorageContext(options.Time, new Random(options.Seed)));
                LogRecovery(options.Logging.CreateLogger<PodNode>(), outcome);
            }
        }
        catch (Exception failure) when (IsOfFiles(failure) || failure is RestoreException)
        {
            throw new BrokerStartException($"The quorum cannot be recovered: {failure.Message}", failure);
        }
    }

    private async Task<FirstStep> DecideAsync(BrokerOptions options, CancellationToken cancellation)
    {
        ILogger logger = options.Logging.CreateLogger<PodNode>();
        string? logged = null;
        while (true)
        {
            // An upgrade may change the number of nodes meanwhile.
            Release release = _files.ReadRelease();
            PodStatus[] others = await PodStatus.AskAsync(release, _files, release.NodeIds.Except([_id]), cancellation);
            var (step, reason) = EmptyVolumeRule.Decide(_id, others);
            if (reason != logged)
            {
                LogEmpty(logger, reason);
                logged = reason;
            }

            if (step != FirstStep.Wait)
            {
                ChooseFounding(step, others);
                return step;
            }

            await Task.Delay(Backoff, options.Time, cancellation);
        }
    }

    private Task<bool> TryRestoreAsync(RestoreAtStart restore, FirstStep step) => step == FirstStep.Create
        ? restore.TryAsync(mayJoin: false, "--standalone", $"--brokers={string.Join(',', _release.BrokerIds)}")
        : restore.TryAsync(mayJoin: true, "--no-initial-controllers");

    private void Format(BrokerOptions options, FirstStep step)
    {
        // It has no records, but an interrupted formatting may have named this node as the only voter there.
        if (new DirectoryInfo(MetadataLog.PathIn(_files.Data)) is { Exists: true } unfinished)
        {
            unfinished.Delete(recursive: true);
        }

        var random = new Random(~options.Seed);
        List<VersionedRecord> records = [.. new InitialFeatures(null, [], isDynamic: true).Records];
        if (_founding is { } founding)
        {
            records.Add(VolumeFounding.RecordOf(founding.Value));
        }

        new StorageFormatter(new StorageContext(options.Time, random), random).Format(new FormatOptions
        {
            LogDirectories = [_files.Data],
            ClusterId = _release.ClusterId,
            NodeId = _id,
            BootstrapRecords = [.. records.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
            InitialVoters = step == FirstStep.Create ? InitialControllers.Standalone(options.Configuration, random) : null,
        });
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "This node does not start, because {Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not save the cluster's creation time on this volume; the next start will retry: {Reason}")]
    private static partial void LogFoundingNotKept(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Outcome}")]
    private static partial void LogRecovery(ILogger logger, string outcome);

    [LoggerMessage(Level = LogLevel.Information, Message = "This node's volume is empty: {Reason}")]
    private static partial void LogEmpty(ILogger logger, string reason);
}
