using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Simulation.Replication;

/// <summary>Copies partitions from one leader, as the real <see cref="FetchPlan"/>, <see cref="FollowerLog"/> and <see cref="FetcherFlushes"/> want it.</summary>
internal sealed class Fetcher(SimulatedBroker broker, int leaderId, SimulatedCluster cluster, NodeTasks tasks, FetchPlanOptions options)
{
    private const int RetryPause = 50;

    private readonly FetchPlan _plan = new(options);
    private readonly Dictionary<FollowedPartition, Partition> _partitions = [];
    private bool _isAsking;
    private int _wakes;

    private int Timeout => 4 * options.MaxWaitMs;

    private SimulatedBroker Leader => cluster.Brokers[leaderId - 1];

    private FetcherFlushes Flushes => field ??= new FetcherFlushes(_plan, new Lock(), options.Runs, ConfirmAsync, tasks, CancellationToken.None);

    public void Follow(Partition partition, int leaderEpoch)
    {
        Unfollow(partition);
        var followed = FollowerLog.Begin(partition, leaderEpoch);
        _partitions.Add(followed, partition);
        _plan.Add(followed);
        Continue();
    }

    public void Unfollow(Partition partition)
    {
        if (_plan.Find(partition.TopicId, partition.Id.Partition) is { } known)
        {
            _plan.Remove(known.TopicId, known.Index);
            _partitions.Remove(known);
        }
    }

    private void Continue()
    {
        if (_isAsking)
        {
            return;
        }

        if (_plan.Next(cluster.Events.Now, isFlushing: followed => FollowerFlush.HoldsBack(_partitions[followed], followed)) is { } request)
        {
            _isAsking = true;
            var leader = Leader;
            cluster.Network.Ask<FetchResponse>(broker, leader, "fetch", reply => leader.Requests.Serve(request, reply), TakeWhenWritten, Timeout);
        }
        else if (_plan.NextDueMs is { } due)
        {
            int wake = ++_wakes;
            broker.In(Math.Max(due - cluster.Events.Now, 0) + 1, () =>
            {
                if (wake == _wakes)
                {
                    Continue();
                }
            });
        }
    }

    private void TakeWhenWritten(FetchResponse? response)
    {
        bool hasRecords = response?.Responses.Exists(static topic => topic.Partitions.Exists(static data => data.Records.Length > 0)) == true;
        if (hasRecords && broker.Disk.WriteMs(cluster.Events.Now) is > 0 and long writeMs)
        {
            broker.In(writeMs, () => Take(response));
        }
        else
        {
            Take(response);
        }
    }

    private void Take(FetchResponse? response)
    {
        if (response is null)
        {
            _plan.OnFailure();
            broker.In(RetryPause, GoOn);
        }
        else if (!_plan.OnAnswer(response))
        {
            GoOn();
        }
        else
        {
            var answers = response.Responses.SelectMany(static topic => topic.Partitions, static (topic, data) => (topic.TopicId, data));

            // In the other runs, the plan starts the flushes.
            Take(new Queue<(Guid, FetchResponse.PartitionData)>(answers), cluster.SlowFlushes is null ? null : Flushes.Begin());
        }
    }

    private Task ConfirmAsync(FetchRequest request)
    {
        broker.Trace("confirms to", leaderId);
        var leader = Leader;
        cluster.Network.Tell(broker, leader, () => leader.Requests.Confirm(request), cluster.SlowFlushes!.NextDelayMs());
        return Task.CompletedTask;
    }

    private async Task GoOnAfterAsync(ResponseFlush flush)
    {
        try
        {
            await Flushes.EndAsync(flush).ConfigureAwait(false);
            broker.Post(GoOn);
        }
        catch (Exception failure)
        {
            cluster.Fail(failure);
        }
    }

    private void GoOn()
    {
        _isAsking = false;
        Continue();
    }

    /// <summary>Takes the answers of the partitions one after the other, because some of them need another question.</summary>
    private void Take(Queue<(Guid TopicId, FetchResponse.PartitionData Data)> answers, ResponseFlush? flush)
    {
        while (answers.TryDequeue(out var answer))
        {
            if (_plan.FindAsked(answer.TopicId, answer.Data.PartitionIndex) is not { } followed)
            {
                continue;
            }

            var partition = _partitions[followed];
            if (answer.Data.ErrorCode == ErrorCode.OffsetOutOfRange)
            {
                Align(partition, followed, () => Take(answers, flush));
                return;
            }

            if (cluster.Mistake == Mistake.ForgetToTruncate && answer.Data.DivergingEpoch.EndOffset >= 0)
            {
                _plan.Move(followed, partition.Log.LogEndOffset, lastEpoch: -1, partition.Log.LogStartOffset);
                continue;
            }

            var error = Apply(partition, followed, answer.Data);
            Proceed(partition, followed, error);
            flush?.Add(partition, followed, hasNewRecords: error == ErrorCode.None && answer.Data.Records.Length > 0, startsNow: false);
        }

        if (flush is null)
        {
            GoOn();
        }
        else
        {
            _ = GoOnAfterAsync(flush);
        }
    }

    private ErrorCode Apply(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        long end = partition.Log.LogEndOffset;
        if (cluster.Mistake == Mistake.MoveEpochStart && broker.LastLedFrom(followed.Index) == end)
        {
            LogSabotage.MoveEpochStart(partition.Log, data.Records.Memory.Span);
        }

        var error = FollowerLog.Take(partition, followed, data);
        if (cluster.Mistake == Mistake.ReopenTransactions && partition.Log.LogEndOffset < end)
        {
            LogSabotage.ReopenTransactions(partition.Log);
        }

        return error;
    }

    private void Align(Partition partition, FollowedPartition followed, Action then) => AskOffset(partition, followed, ListOffsetsTimestamp.Latest, latest =>
    {
        if ((latest.ErrorCode != ErrorCode.None ? latest.ErrorCode : FollowerLog.AlignEnd(partition, followed, latest.Offset)) is { } outcome)
        {
            Proceed(partition, followed, outcome);
            then();
            return;
        }

        AskOffset(partition, followed, ListOffsetsTimestamp.Earliest, earliest =>
        {
            Proceed(partition, followed, earliest.ErrorCode != ErrorCode.None ? earliest.ErrorCode : FollowerLog.AlignStart(partition, followed, earliest.Offset));
            then();
        });
    });

    private void AskOffset(Partition partition, FollowedPartition followed, long timestamp, Action<ListOffsetsResponse.ListOffsetsPartitionResponse> then)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = broker.Id,
            Topics =
            [
                new()
                {
                    Name = partition.Id.Topic,
                    Partitions = [new() { PartitionIndex = partition.Id.Partition, CurrentLeaderEpoch = followed.LeaderEpoch, Timestamp = timestamp }],
                },
            ],
        };
        var leader = Leader;
        cluster.Network.Ask<ListOffsetsResponse>(broker, leader, "offset", reply => leader.Requests.Serve(request, reply), response =>
        {
            if (response is null)
            {
                _plan.OnFailure();
                broker.In(RetryPause, GoOn);
            }
            else
            {
                then(response.Topics[0].Partitions[0]);
            }
        }, Timeout);
    }

    private void Proceed(Partition partition, FollowedPartition followed, ErrorCode error)
    {
        broker.Trace(error == ErrorCode.None ? "has copied up to" : $"cannot copy: {error}", followed.Index, partition.Log.LogEndOffset);
        if (_plan.Find(followed.TopicId, followed.Index) != followed)
        {
            return;
        }

        if (error == ErrorCode.None)
        {
            FollowerLog.Proceed(_plan, partition, followed);
        }
        else
        {
            _plan.BackOff(followed, cluster.Events.Now);
        }
    }
}
