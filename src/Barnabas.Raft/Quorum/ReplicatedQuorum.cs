using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Quorum;

/// <summary>
/// One node of a quorum of any size: carries out what its <see cref="QuorumMachine"/> decides, on the metadata log and the network. Owned by the loop behind
/// <c>post</c>, which also handles its timer, requests and responses. <see cref="AskAsync"/> and <see cref="Describe"/> are thread-safe.
/// </summary>
internal sealed class ReplicatedQuorum : IQuorum, IQuorumPeer
{
    private readonly ReplicatedQuorumOptions _options;
    private readonly MetadataLog _log;
    private readonly MetadataLogOptions _logOptions;
    private readonly QuorumStateFile _stateFile;
    private readonly SnapshotTransfer _transfer;
    private readonly HistoryComparison _history;
    private readonly LogGuard _guard;
    private readonly RecentBatches _recent;
    private readonly QuorumAddresses _addresses;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action<Action> _post;
    private readonly ITimer _timer;
    private readonly RecordBatchBuilder _builder = new();
    private IQuorumListener? _listener;
    private QuorumMachine? _machine;
    private string? _lastUnexpectedFailure;

    /// <summary>The end of the committed records delivered to the listener.</summary>
    private long _delivered;

    /// <summary>Whether committed records wait for room in an <see cref="IPacedListener"/>.</summary>
    private bool _isDeliveryPaused;
    private bool _hasOtherVoters;

    /// <summary>
    /// The offset at which this node's term as leader begins. The listener already knows the records from there on, because it appended them.
    /// </summary>
    private long _ownStart = long.MaxValue;

    /// <summary>The end of the log at its last flush.</summary>
    private long _flushed;
    private volatile QuorumDescription _description;

    /// <summary>A leader's announcement that is waiting for the loop.</summary>
    private BeginEpochRequest? _announced;

    /// <summary>The in-flight requests that announce this node's resignation.</summary>
    private List<Task>? _resignations;

    /// <param name="options">This node and the others.</param>
    /// <param name="log">Owned and disposed by the quorum.</param>
    /// <param name="logOptions">The options that the log was opened with.</param>
    /// <param name="post">Runs an action on the loop that owns the quorum; does nothing once the loop has stopped.</param>
    public ReplicatedQuorum(ReplicatedQuorumOptions options, MetadataLog log, MetadataLogOptions logOptions, Action<Action> post)
    {
        _options = options;
        _log = log;
        _logOptions = logOptions;
        _time = logOptions.Storage.Time;
        _logger = logOptions.Storage.Logger;
        _post = post;
        _stateFile = new QuorumStateFile(logOptions.Storage.Disk, log.Directory);
        _transfer = new SnapshotTransfer(logOptions.Storage.Disk, log.Directory);
        _history = new HistoryComparison(log, _logger);
        _guard = new LogGuard(options, log, logOptions.Storage);
        _recent = new RecentBatches(log);
        _addresses = new QuorumAddresses(options.Node.Self, options.Addresses, options.ListenerNames);
        _timer = _time.CreateTimer(_ => _post(() => Drive((machine, now) => machine.Tick(now))), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _description = new QuorumDescription(new LeaderAndEpoch(-1, log.LastEpoch), 0, [], []);
    }

    /// <summary>
    /// The leader as reported to the listener. This node is not reported until it has committed a record of its own epoch, and with it all earlier ones.
    /// </summary>
    public LeaderAndEpoch Leader => _description.Leader;

    /// <summary>Raised on the thread of the request when a later leader announces itself, even if the loop hangs.</summary>
    public event Action? LeaderAnnounced;

    /// <summary>Where to find the active controller. Unlike <see cref="Leader"/>, this advances while the loop waits for a disk. Thread-safe.</summary>
    public (int Id, NodeAddress? Address) LatestLeader
    {
        get
        {
            BeginEpochRequest? announced = Volatile.Read(ref _announced);
            LeaderAndEpoch leader = Leader;
            return announced?.Epoch > leader.Epoch
                ? (announced.LeaderId, AddressOf(announced.LeaderId) ?? announced.LeaderAddress)
                : (leader.LeaderId, AddressOf(leader.LeaderId));
        }
    }

    public long NextOffset => _log.EndOffset;

    /// <summary>Created by Start, which is the first thing that runs on the loop.</summary>
    private QuorumMachine Machine => _machine ?? throw new InvalidOperationException("The quorum has not started.");

    private long Now => (long)_time.GetElapsedTime(0).TotalMilliseconds;

    private long WallClock => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <exception cref="RaftStorageException">The log or the quorum state cannot be read.</exception>
    public void Start(IQuorumListener listener)
    {
        _listener = listener;
        QuorumState? state = _stateFile.Read();
        Snapshot? snapshot = _log.Resume();
        VoterHistory voters = _log.ReadVoters(VoterSet.Of(_options.Voters), snapshot);
        if (_options.Network is null)
        {
            RequireOnlyVoter(voters.Current.IsDynamic ? voters.Current.Voters.Ids : state?.Voters ?? []);
        }

        if (_options.ChecksVoters && state is not null && !voters.Current.IsDynamic && _log.EndOffset > 0
            && ConfiguredVoters.CheckChange(_options.Node.Id, state.Voters, _options.Voters, _stateFile.FilePath, _logger))
        {
            _stateFile.Write(state with { Voters = _options.Voters }, isDynamic: false);
        }

        _machine = new QuorumMachine(_options.Node, _options.Times, _options.Random, _log.Outline(), voters);
        _addresses.Follow(voters);
        _delivered = snapshot?.Id.Offset ?? _log.StartOffset;
        if (snapshot is not null)
        {
            // A snapshot at offset 0 has no state. Kafka 4.4 puts the bootstrap records there, which count only once a leader has appended them to the log.
            listener.OnSnapshot(snapshot.Id.Offset == 0 ? snapshot with { Records = [] } : snapshot);
        }

        Drive((machine, now) => machine.Start(now, state));
    }

    public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        if (!Leader.IsLeader(_options.Node.Id))
        {
            throw new RaftStorageException($"Node {_options.Node.Id} does not lead the metadata quorum.");
        }

        _builder.Reset(new RecordBatchOptions { BaseOffset = _log.EndOffset, PartitionLeaderEpoch = Leader.Epoch });
        long now = WallClock;
        foreach (ReadOnlyMemory<byte> record in records)
        {
            _builder.Append(now, default(ReadOnlyMemory<byte>?), record);
        }

        byte[] batch = _builder.ToArray();
        if (batch.Length > MetadataLog.MaxBatchBytes)
        {
            throw new RaftStorageException($"A batch of {batch.Length} bytes exceeds the metadata log's limit of {MetadataLog.MaxBatchBytes} bytes.");
        }

        _log.Append(batch);
        Drive((machine, time) => machine.OnAppended(time, records.Count));
        return _log.EndOffset - 1;
    }

    public void Flush()
    {
        if (Machine.Role == QuorumRole.Leader && _flushed < _log.EndOffset)
        {
            FlushLog();
            Drive(static (machine, now) => machine.OnFlushed(now));
        }
    }

    public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records)
    {
        var id = new OffsetAndEpoch(lastOffset + 1, lastEpoch);
        _log.WriteSnapshot(id, lastTimestamp, Machine.Voters.At(id.Offset).ToRecords(), records);
        _log.CheckIfLarge(id);
        return id;
    }

    public void CompleteSnapshot(OffsetAndEpoch id)
    {
        _log.AddSnapshot(id);
        Clean();
    }

    public void Clean()
    {
        _recent.Clear();
        _log.Clean(WallClock);
        if (_log.LatestSnapshot is { } latest)
        {
            Machine.Log.AddSnapshot(latest, _log.Start);
        }
    }

    public QuorumDescription Describe()
    {
        // Fetches keep the leader's timestamps current, but the only voter may not get any.
        QuorumDescription description = _description;
        return description.Voters is [var only] && only.NodeId == _options.Node.Id && WallClock is var now
            ? description with { Voters = [only with { LastFetchTimestamp = now, LastCaughtUpTimestamp = now }] }
            : description;
    }

    /// <summary>The address of a quorum node, or null if it is unknown. Thread-safe.</summary>
    public NodeAddress? AddressOf(int id) => _addresses.Find(id);

    /// <summary>Thread-safe after the start.</summary>
    public int[] VoterIds() => [.. Machine.Voters.Current.Voters.Ids];

    /// <summary>The other voters' addresses, with null for one whose address is not known. Thread-safe after the start.</summary>
    public IReadOnlyList<NodeAddress?> AddressesOfOthers() => [.. Machine.Voters.Current.Voters.Ids.Where(id => id != _options.Node.Id).Select(AddressOf)];

    public Task<QuorumResponse> AskAsync(QuorumRequest request)
    {
        var asked = new InboundCall(request, new(_options.Threads));
        var begin = request as BeginEpochRequest;
        if (begin?.Epoch > Leader.Epoch && begin.LeaderId != _options.Node.Id)
        {
            Volatile.Write(ref _announced, begin);
            LeaderAnnounced?.Invoke();
        }

        _post(() =>
        {
            if (begin is not null)
            {
                _addresses.Learn(begin.LeaderId, begin.LeaderAddress);
            }

            Drive((machine, now) => machine.OnRequest(now, asked, request));
            Interlocked.CompareExchange(ref _announced, null, begin);
        });
        return asked.Response.Task;
    }

    /// <summary>
    /// Resigns if this node is the leader, so that the others need not wait for a timeout. Completes when they have been notified. Thread-safe.
    /// </summary>
    public async Task ResignAsync()
    {
        var sent = new Completion<List<Task>>(_options.Threads);
        _post(() =>
        {
            _resignations = [];
            Drive(static (machine, now) => machine.Resign(now));
            sent.Complete(_resignations);
            _resignations = null;
        });
        List<Task> resignations = await sent.Task.ConfigureAwait(false);
        await Task.WhenAll(resignations).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The caller may close the connection whose thread has received the last response.
        await _options.Threads.Yield().ConfigureAwait(false);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _builder.Dispose();
        _log.Dispose();
    }

    /// <summary>
    /// Whether a newer election state is saved before anything is sent or appended. The only voter goes through a whole election in one step, and each save costs two syncs.
    /// </summary>
    private static bool IsSavedAgain(IReadOnlyList<QuorumEffect> effects, int index) =>
        effects.Skip(index + 1).FirstOrDefault(static effect => effect is not (ChangeLeader or Consensus.FlushLog)) is SaveElection;

    private void RequireOnlyVoter(IReadOnlyList<int> voters)
    {
        if (voters.Any(id => id != _options.Node.Id))
        {
            throw new RaftStorageException($"The metadata log in {_log.Directory} belongs to a quorum of the voters {string.Join(", ", voters)}; node {_options.Node.Id} alone may not lead it. "
                + "Restore its controller listener and its controller.quorum settings.");
        }
    }

    /// <summary>Gives the state machine an input, and carries out all of the resulting effects before the next input.</summary>
    private void Drive(Action<QuorumMachine, long> input)
    {
        long now = Now;
        try
        {
            input(Machine, now);
        }
        catch (OutdatedLogException outdated)
        {
            string advice = _log.GiveUp(Machine.Voters.Current, _options.Node.Key);
            throw new RaftStorageException($"{outdated.Message} {advice}", outdated);
        }
        catch (ConflictingLogException conflict)
        {
            throw _guard.StopFor(conflict);
        }

        Execute(Machine.TakeEffects());
        Announce();
        if (!_hasOtherVoters && Machine.Voters.Current.Voters is { Ids.Count: > 1 } voters && voters.Contains(_options.Node.Key))
        {
            _hasOtherVoters = true;
            _options.OnSeveralVoters?.Invoke();
        }

        // Use the time of the input: a deadline that has passed since then would not count as upcoming, and the state machine would miss it.
        long next = Machine.NextTick(now);
        _timer.Change(next == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(next - Now, 0)), Timeout.InfiniteTimeSpan);
    }

    private void Execute(IReadOnlyList<QuorumEffect> effects)
    {
        for (int i = 0; i < effects.Count; i++)
        {
            if (effects[i] is not SaveElection || !IsSavedAgain(effects, i))
            {
                Execute(effects[i]);
            }
        }
    }

    private void Execute(QuorumEffect effect)
    {
        switch (effect)
        {
            case SaveElection save:
                _stateFile.Write(save.State, save.IsDynamic);
                break;
            case SaveReplacement save:
                ReplacementMark.Save(_logOptions.Storage.Disk, _logOptions.LogDirectory, save.Stage);
                break;
            case SaveMembership save when _options.SavesMembership:
                MembershipFile.Save(_logOptions.Storage.Disk, _logOptions.LogDirectory, _options.Node.Key.DirectoryId, save.Membership);
                break;
            case AppendLeaderChange change:
                // Only a leader serves fetches, and its log only grows.
                _recent.Clear();
                _ownStart = change.Offset;
                _log.Append(ControlBatches.LeaderChange(_options.Node.Id, Machine.Voters.Current.Voters.Ids, change, WallClock));
                break;
            case AppendVoters change:
                _log.Append(ControlBatches.Voters(change, WallClock));
                break;
            case AppendFetched fetched:
                _log.AppendFetched(fetched.Batches);
                break;
            case TruncateLog truncate:
                Truncate(truncate.EndOffset);
                break;
            case CopyLog:
                _guard.KeepCopy(Machine.Leader.LeaderId);
                break;
            case Consensus.FlushLog:
                FlushLog();
                break;
            case WriteSnapshotPart part:
                _transfer.Write(part.Snapshot, part.Position, part.Bytes.Span);
                break;
            case InstallSnapshot install:
                Install(install);
                break;
            case SendRequest send:
                Task sending = SendAsync(send);
                _resignations?.Add(sending);
                break;
            case Answer answer:
                Complete(answer.Token, answer.Response);
                break;
            case AnswerWithBatches answer:
                Complete(answer.Token, answer.Response with { Batches = ReadBatches(answer.Offset, ((InboundCall)answer.Token).Request) });
                break;
            case AnswerWithSnapshot answer:
                Complete(answer.Token, ReadSnapshot(answer, ((InboundCall)answer.Token).Request));
                break;
            case Commit commit:
                _log.UpdateHighWatermark(commit.HighWatermark);
                _description = _description with { HighWatermark = commit.HighWatermark };
                Deliver();
                break;
        }
    }

    private void Install(InstallSnapshot install)
    {
        Action? keep = install.IsUnproven ? () => _guard.KeepCopy(Machine.Leader.LeaderId, install.Snapshot) : null;
        Snapshot snapshot = _transfer.Complete(install.Snapshot, keep);
        _log.RestartAfter(snapshot);
        _delivered = install.Snapshot.Offset;
        Machine.Voters.RestartAfter(install.Snapshot, snapshot.Voters);
        _listener!.OnSnapshot(snapshot);
    }

    private void Truncate(long endOffset)
    {
        if (!Machine.Log.KnowsCommit && _log.Read(endOffset, VoterSetState.Static, static _ => { }).Any())
        {
            _guard.KeepCopy(Machine.Leader.LeaderId);
        }

        _log.Truncate(endOffset);
        _flushed = Math.Min(_flushed, endOffset);
    }

    private void FlushLog()
    {
        _log.Flush();
        _flushed = _log.EndOffset;
    }

    private void Complete(object token, QuorumResponse response) =>
        ((InboundCall)token).Response.Complete(response with { LeaderAddress = _addresses.Find(response.Leader.LeaderId) });

    private IReadOnlyList<ReplicatedBatch> ReadBatches(long offset, QuorumRequest request) =>
        _recent.Read(offset, MaxBytes((request as FetchRequest)?.MaxBytes));

    private FetchSnapshotResponse ReadSnapshot(AnswerWithSnapshot answer, QuorumRequest request)
    {
        byte[]? bytes = _transfer.Read(answer.Snapshot, answer.Position, MaxBytes((request as FetchSnapshotRequest)?.MaxBytes), out long size);
        ErrorCode error = bytes is null ? ErrorCode.SnapshotNotFound : answer.Position < 0 || answer.Position >= size ? ErrorCode.PositionOutOfRange : ErrorCode.None;
        return new FetchSnapshotResponse(error, answer.Leader, size, answer.Position, bytes);
    }

    private int MaxBytes(int? wanted) => Math.Clamp(wanted ?? int.MaxValue, 1, _options.MaxFetchBytes);

    private async Task SendAsync(SendRequest send)
    {
        try
        {
            NodeAddress? address = send.Request is AskVersionsRequest ask ? _addresses.AddressOf(ask.Voter) : _addresses.Find(send.NodeId);
            QuorumResponse response = await _options.Network!.SendAsync(send.NodeId, address, send.Request).ConfigureAwait(false);
            _post(() =>
            {
                _addresses.LearnFromResponse(response.Leader.LeaderId, response.LeaderAddress);
                QuorumResponse compared = Machine.IsProbing ? _history.Compare(Machine.Log, send.Request, response) : response;
                Drive((machine, now) => machine.OnResponse(now, send.NodeId, send.RequestId, compared));
            });
        }
        catch (Exception failure)
        {
            // Requests are retried many times a second, so only a new reason is logged.
            if (failure is not IOException && Interlocked.Exchange(ref _lastUnexpectedFailure, failure.Message) != failure.Message)
            {
                QuorumLog.RequestFailed(_logger, failure, send.Request.GetType().Name, send.NodeId);
            }

            _post(() => Drive((machine, now) => machine.OnFailure(now, send.NodeId, send.RequestId)));
        }
    }

    /// <summary>Delivers committed records to the listener, except those that this node appended as leader, which it already knows.</summary>
    private void Deliver()
    {
        if (_isDeliveryPaused)
        {
            return;
        }

        long highWatermark = _description.HighWatermark;
        foreach (QuorumBatch batch in _log.Read(_delivered, Math.Min(highWatermark, _ownStart), VoterSetState.Static, static _ => { }))
        {
            // The batch that contains the end of a snapshot may start before it.
            if (batch.LastOffset < _delivered)
            {
                continue;
            }

            _listener!.OnCommitted(batch);
            if (_listener is IPacedListener { IsFull: true } paced)
            {
                _delivered = batch.LastOffset + 1;
                _isDeliveryPaused = true;
                paced.WhenDrained(ResumeDelivery);
                return;
            }
        }

        _delivered = Math.Max(_delivered, highWatermark);
        _listener!.OnHighWatermark(highWatermark);
    }

    private void ResumeDelivery()
    {
        _isDeliveryPaused = false;
        Deliver();
        Announce();
    }

    private void Announce()
    {
        bool isOwn = Machine.Leader.IsLeader(_options.Node.Id);
        if (Machine.Role != QuorumRole.Leader)
        {
            _ownStart = long.MaxValue;
        }

        _description = QuorumReport.Update(_description, Machine, _options.Node.Key, Now, WallClock);
        LeaderAndEpoch leader = isOwn && _delivered <= _ownStart ? Machine.Leader with { LeaderId = -1 } : Machine.Leader;
        if (leader != _description.Leader)
        {
            _description = _description with { Leader = leader };
            _listener!.OnLeaderChange(leader);
        }
    }

    /// <summary>A request from another node that is waiting for its response.</summary>
    private sealed record InboundCall(QuorumRequest Request, Completion<QuorumResponse> Response);
}
