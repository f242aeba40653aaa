using Barnabas.Protocol.Errors;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>A process around a <see cref="QuorumMachine"/>: it carries out what the machine wants, and can die in the middle of it.</summary>
/// <param name="id">The node.</param>
/// <param name="formatted">The voters that its disk was formatted with, or the configured ones.</param>
/// <param name="cluster">What it is a part of.</param>
/// <param name="random">Its own stream of random numbers.</param>
internal sealed class SimulatedNode(int id, VoterState formatted, Cluster cluster, Random random)
{
    private readonly Dictionary<OffsetAndEpoch, List<byte>> _fetching = [];
    private QuorumMachine? _machine;
    private long _highWatermark;
    private ReplayedState _state;
    private long _pausedUntil;
    private int _crashIn = -1;
    private long _lastTick;
    private int _disks = 1;

    public int Id => id;

    public SimulatedDisk Disk { get; private set; } = new(DirectoryOf(id, 1), formatted);

    /// <summary>The node as a voter with the disk that it has now.</summary>
    public Voter Self => new(new ReplicaKey(id, Disk.Directory)) { MaxKRaftVersion = 1 };

    /// <summary>How often the process was started. Messages to an earlier one never arrive, as its connections are gone.</summary>
    public int Life { get; private set; }

    public bool IsRunning => _machine is not null;

    public QuorumRole? Role => _machine?.Role;

    public bool IsLeader => Role == QuorumRole.Leader;

    public bool IsPaused => _pausedUntil > cluster.Events.Now;

    public bool IsChangingVoters => _machine?.Leadership?.Changes.IsPending == true;

    public long HighWatermark => _highWatermark;

    public string State => _machine is null ? "down" : $"{_machine.Role} {_machine.Leader} end {_machine.Log.End} committed {_highWatermark}";

    public bool IsCurrentVoter => _machine?.IsCurrentVoter == true;

    /// <summary>Null unless the node has a second history, because most voters have lost their disks or have returned from older copies.</summary>
    public Ledger? SecondLedger { get; set; }

    private Ledger Ledger => SecondLedger ?? cluster.LedgerAt(Disk.Start.Offset);

    public void Start()
    {
        Life++;
        _pausedUntil = 0;
        _fetching.Clear();
        _highWatermark = Disk.Start.Offset;
        _state = Disk.Snapshots.TryGetValue(Disk.Start, out byte[]? content) ? ReplayedState.FromSnapshot(content) : ReplayedState.Empty;
        var node = new QuorumNode(Self) { Contacts = [.. cluster.Nodes.Select(other => other.Id).Where(other => other != id)], AutoJoins = cluster.Settings.AutoJoins };
        node = node with { Replacement = Disk.Replacement, Membership = Disk.Membership };
        _machine = new QuorumMachine(node, cluster.Settings.Times, random, Disk.Outline(), Disk.History());
        Do((machine, now) => machine.Start(now, Disk.Election));
    }

    /// <summary>The process ends at once. What it wrote is still there, but not synced, so that a later loss of power can take it away.</summary>
    public void Kill()
    {
        _machine = null;
        _crashIn = -1;
    }

    /// <summary>The power fails.</summary>
    public void Crash()
    {
        Kill();
        Disk.Crash(random);
    }

    /// <summary>
    /// The disk is lost, and the node gets an empty one, by default without voters. A configured list lets nodes that have lost everything elect each other.
    /// </summary>
    public void ReplaceDisk(VoterSet? configured = null)
    {
        Crash();
        Disk = new SimulatedDisk(DirectoryOf(id, ++_disks), new VoterState(0, configured ?? VoterSet.Empty));
    }

    /// <summary>Only the metadata log is lost, so the node keeps its directory id.</summary>
    public void LoseLog(VoterSet configured)
    {
        Crash();
        Disk = new SimulatedDisk(Disk.Directory, new VoterState(0, configured)) { Membership = Disk.Membership };
    }

    /// <summary>The stopped node gets an older copy of its disk.</summary>
    public void Restore(SimulatedDisk copy, Ledger history)
    {
        Disk = copy;
        SecondLedger = history;
    }

    /// <summary>The node sets its log aside, and starts again to copy another history.</summary>
    public void StartWithoutLog(VoterSet configured, Ledger? history)
    {
        LoseLog(configured);
        Disk.Replacement = Replacement.Refilling;
        SecondLedger = history;
        Start();
    }

    /// <summary>Compares a response with the log, for a probe. As with real records, only some responses settle the question.</summary>
    public QuorumResponse Compare(QuorumResponse response, SimulatedNode sender)
    {
        if (!_machine!.IsProbing)
        {
            return response;
        }

        bool isSame = SecondLedger == sender.SecondLedger || cluster.Sabotage == Sabotage.TrustAnyHistory;
        long fork = cluster.Rollback?.Fork ?? 0;
        bool isCommon = isSame || (response is FetchResponse { Batches: [var first, ..] } && first.BaseOffset < fork);
        HistoryMatch truth = isCommon ? HistoryMatch.Same : HistoryMatch.Different;

        // A node that installs a snapshot without proof must still keep all of Raft's promises.
        HistoryMatch doubt = isSame ? HistoryMatch.Inconclusive : truth;
        return response with
        {
            SharesHistory = response is FetchSnapshotResponse ? isSame || fork > 0 : isCommon && response is FetchResponse { Batches.Count: > 0 },
            Match = response switch
            {
                // So does a node that has nothing to compare but a snapshot of other software.
                FetchResponse { Batches: [var batch, ..] } when isSame && Disk.End == Disk.Start && batch.Epoch == Disk.Start.Epoch => doubt,
                FetchResponse { Batches: [var batch, ..] } when (Disk.Find(batch.BaseOffset) ?? batch).Epoch == batch.Epoch => truth,
                FetchSnapshotResponse { Position: 0 } when cluster.Events.Now % 2 == 0 => truth,
                FetchSnapshotResponse part when part.Position + part.Bytes.Length == part.Size => doubt,
                _ => HistoryMatch.Unknown,
            },
        };
    }

    public void ChangeVoters(VoterRequest request) => Do((machine, now) =>
    {
        VoterSet voters = machine.Voters.Current.Voters;
        Reconfiguration? changes = machine.Leadership?.Changes;
        switch (cluster.Sabotage, request)
        {
            case (Sabotage.ChangeVotersTwice, RemoveVoterRequest remove) when voters.Voters.Count > 2:
                changes?.Append(now, new VoterChange(null, voters.Without(remove.Voter.Id)));
                changes?.Append(now, new VoterChange(null, voters));
                break;
            case (Sabotage.AddVoterAtOnce, AddVoterRequest add):
                changes?.Append(now, new VoterChange(null, voters.With(add.Voter)));
                break;
            default:
                machine.OnRequest(now, request, request);
                break;
        }
    });

    /// <summary>The power will fail after some more effects, wherever that is; never if the number is negative.</summary>
    public void CrashAfter(int effects) => _crashIn = effects;

    /// <summary>Stops the process for a while, as SIGSTOP does.</summary>
    public void Pause(long ms) => _pausedUntil = cluster.Events.Now + ms;

    /// <summary>Lets the machine handle an input, now or when the process goes on, and carries out its effects.</summary>
    public void Do(Action<QuorumMachine, long> input)
    {
        int life = Life;
        if (_pausedUntil > cluster.Events.Now)
        {
            cluster.Events.In(_pausedUntil - cluster.Events.Now, () =>
            {
                if (life == Life)
                {
                    Do(input);
                }
            });
            return;
        }

        if (_machine is not { } machine)
        {
            return;
        }

        try
        {
            input(machine, cluster.Events.Now);
        }
        catch (OutdatedLogException) when (cluster.Loss?.Includes(this) == false)
        {
            Kill();
            return;
        }
        catch (ConflictingLogException conflict) when (conflict.HasSameBeginning && cluster.Rollback is { } rollback)
        {
            rollback.SetAside(this);
            return;
        }
        catch (ConflictingLogException conflict)
            when (!conflict.HasSameBeginning && cluster.Rollback is null && SecondLedger is null && cluster.Nodes.Any(static node => node.SecondLedger is not null))
        {
            Kill();
            return;
        }

        foreach (QuorumEffect effect in machine.TakeEffects())
        {
            if (_crashIn >= 0 && _crashIn-- == 0)
            {
                Crash();
                return;
            }

            cluster.Trace.Add(cluster.Events.Now, id, effect);
            try
            {
                Carry(effect);
            }
            catch (DiskFullException)
            {
                Kill();
                return;
            }
        }

        VoterSet known = machine.Voters.Current.Voters;
        VoterSet named = Disk.Voters.Voters;
        if (!ReferenceEquals(known, named) && !known.Voters.Select(voter => voter.Key).SequenceEqual(named.Voters.Select(voter => voter.Key)))
        {
            throw new InvariantException($"node {id} goes by the voters {known}, but its log names {named}");
        }

        ScheduleTick(machine);
    }

    /// <summary>The application on this node, the leader, appends records and syncs them a little later.</summary>
    public void Append(int count)
    {
        Do((machine, now) =>
        {
            if (machine.Role == QuorumRole.Leader && !Disk.IsFull)
            {
                Disk.Append(Batches.OfRecords(Disk.EndOffset, machine.Leader.Epoch, count, random));
                machine.OnAppended(now, count);
            }
        });
        int life = Life;
        cluster.Events.In(random.Next(20), () =>
        {
            if (life == Life)
            {
                Do((machine, now) =>
                {
                    if (machine.Role == QuorumRole.Leader)
                    {
                        Disk.Sync();
                        machine.OnFlushed(now);
                    }
                });
            }
        });
    }

    /// <summary>Writes a snapshot of what is committed, and deletes the log before the last snapshot or this one.</summary>
    public void Snapshot()
    {
        if (_machine is { } machine && !Disk.IsFull && Disk.Find(_highWatermark - 1) is { } last && last.EndOffset == _highWatermark)
        {
            var snapshot = new OffsetAndEpoch(_highWatermark, last.Epoch);
            OffsetAndEpoch start = Disk.Snapshots.Count > 0 && random.Next(2) == 0 ? Disk.Snapshots.Keys.Last() : snapshot;
            Disk.Snapshots[snapshot] = _state.ToSnapshot();
            Disk.Clean(start);
            machine.Log.AddSnapshot(snapshot, start);
        }
    }

    public static Guid DirectoryOf(int node, int disk) => new(node + 1, (short)disk, 0, new byte[8]);

    private void ScheduleTick(QuorumMachine machine)
    {
        long number = ++_lastTick;
        long next = machine.NextTick(cluster.Events.Now);
        if (next == long.MaxValue)
        {
            return;
        }

        cluster.Events.In(next - cluster.Events.Now, () =>
        {
            // Whatever happened meanwhile has planned another tick.
            if (number == _lastTick)
            {
                Do((m, now) => m.Tick(now));
            }
        });
    }

    private void Carry(QuorumEffect effect)
    {
        switch (effect)
        {
            case SaveElection save:
                if (save.State.LeaderEpoch < Disk.Election?.LeaderEpoch)
                {
                    throw new InvariantException($"node {id} went back from epoch {Disk.Election.LeaderEpoch} to {save.State.LeaderEpoch}");
                }

                cluster.Loss?.OnElection(this, save.State.LeaderEpoch);
                Disk.Save(save.State);
                break;
            case SaveReplacement save:
                Disk.Replacement = save.Stage;
                break;
            case SaveMembership save:
                Disk.RequireSpace();
                Disk.Membership = save.Membership;
                break;
            case AppendLeaderChange change:
                Ledger.OnEpoch(change);
                Disk.Append(Batches.Of(change, id));
                break;
            case AppendVoters change:
                Ledger.OnVoters(this, change);
                Disk.Append(Batches.Of(change));
                break;
            case AppendFetched fetched:
                foreach (ReplicatedBatch batch in fetched.Batches)
                {
                    Disk.Append(batch);
                    if (cluster.Sabotage == Sabotage.CountVotersWhenCommitted && batch.Voters is not null && batch.EndOffset > _highWatermark)
                    {
                        _machine!.Voters.Truncate(batch.BaseOffset);
                    }
                }

                break;
            case TruncateLog truncate when cluster.Sabotage != Sabotage.ForgetToTruncate:
                Disk.Truncate(truncate.EndOffset);
                break;
            case FlushLog when cluster.Sabotage != Sabotage.AnswerBeforeSync:
                Disk.Sync();
                break;
            case WriteSnapshotPart part:
                Disk.RequireSpace();
                if (part.Position == 0)
                {
                    _fetching[part.Snapshot] = [];
                }

                _fetching[part.Snapshot].AddRange(part.Bytes.Span);
                break;
            case InstallSnapshot install:
                byte[] content = [.. _fetching[install.Snapshot]];
                _state = ReplayedState.FromSnapshot(content);
                Ledger ledger = SecondLedger ?? cluster.LedgerAt(install.Snapshot.Offset);
                ledger.OnReplayed(this, install.Snapshot.Offset, _state);
                VoterState voters = ledger.VotersAt(install.Snapshot.Offset);
                Disk.RestartAfter(install.Snapshot, content, voters);
                _machine!.Voters.RestartAfter(install.Snapshot, voters);
                break;
            case SendRequest send:
                cluster.Network.Send(this, send);
                break;
            case Answer answer:
                cluster.Network.Answer(this, answer.Token, Falsify(answer.Response));
                break;
            case AnswerWithBatches answer:
                IReadOnlyList<ReplicatedBatch> batches = Disk.Read(answer.Offset, 1 + random.Next(10));
                cluster.Network.Answer(this, answer.Token, Falsify(answer.Response with { Batches = batches }));
                break;
            case AnswerWithSnapshot answer:
                cluster.Network.Answer(this, answer.Token, ReadSnapshot(answer));
                break;
            case Commit commit:
                if (commit.HighWatermark < _highWatermark)
                {
                    throw new InvariantException($"the high watermark of node {id} went back from {_highWatermark} to {commit.HighWatermark}");
                }

                Ledger.OnCommit(this, _highWatermark, commit.HighWatermark);
                Disk.Committed = Math.Max(Disk.Committed, commit.HighWatermark);
                Replay(commit.HighWatermark);
                break;
            case ChangeLeader change when cluster.Rollback is null || change.Leader.LeaderId == id:
                // An empty node follows a leader of either history.
                (cluster.Loss?.Began(change.Leader.Epoch) == true ? cluster.Loss.Ledger : Ledger).OnLeader(this, change.Leader);
                break;
        }
    }

    private void Replay(long highWatermark)
    {
        for (long offset = Math.Max(_highWatermark, Disk.Start.Offset); offset < highWatermark;)
        {
            ReplicatedBatch batch = Disk.Find(offset)!;
            _state = _state.After(batch);
            offset = batch.EndOffset;
        }

        _highWatermark = highWatermark;
        Ledger.OnReplayed(this, highWatermark, _state);
    }

    private FetchSnapshotResponse ReadSnapshot(AnswerWithSnapshot answer)
    {
        if (!Disk.Snapshots.TryGetValue(answer.Snapshot, out byte[]? content))
        {
            return new FetchSnapshotResponse(ErrorCode.SnapshotNotFound, answer.Leader, 0, 0, default);
        }

        int position = (int)answer.Position;
        int length = Math.Min(cluster.Settings.ChunkBytes, content.Length - position);
        return new FetchSnapshotResponse(ErrorCode.None, answer.Leader, content.Length, position, content.AsMemory(position, length));
    }

    private QuorumResponse Falsify(QuorumResponse response) => (cluster.Sabotage, response) switch
    {
        (Sabotage.CommitEarly, FetchResponse { Error: ErrorCode.None } fetched) => fetched with { HighWatermark = Disk.EndOffset },
        (Sabotage.VoteTwice, VoteResponse { Error: ErrorCode.None } vote) => vote with { IsGranted = true },
        _ => response,
    };
}
