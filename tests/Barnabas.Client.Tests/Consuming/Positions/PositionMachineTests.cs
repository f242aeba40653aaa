using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consuming.Positions;

/// <summary>
/// The position machine between a model of leaders and an application that seeks, resets and changes what it reads, with answers lost, late, partial, refused and out
/// of order, and logs that are truncated.
/// </summary>
public sealed class PositionMachineTests
{
    [Theory]
    [MemberData(nameof(Runs))]
    public void Every_partition_comes_to_a_position_or_a_told_error_and_no_old_answer_changes_a_newer_position(int seed, string reset)
    {
        var world = new World(seed, AutoOffsetReset.Parse(reset));
        for (int step = 0; step < 3000; step++)
        {
            world.Step();
        }

        world.Settle();
        world.CheckAllAreFound();
    }

    public static TheoryData<int, string> Runs => new MatrixTheoryData<int, string>(Enumerable.Range(1, Tier.Choose(1, 5, 5)), ["earliest", "latest", "none", "by_duration:PT1H"]);

    private enum QuestionKind
    {
        Committed,
        Reset,
        Validation,
    }

    /// <param name="Kind">What is asked.</param>
    /// <param name="Leader">Whom; 0 for the coordinator.</param>
    /// <param name="Asked">As the machine gets it back.</param>
    /// <param name="Marks">Which of the partition's positions it is about, by the test's own count.</param>
    /// <param name="View">What was known of the leaders.</param>
    private sealed record Question(QuestionKind Kind, int Leader, List<(PartitionState State, int Version)> Asked, Dictionary<PartitionState, int> Marks, ClusterView View)
    {
        /// <summary>What the leader said at once, though it arrives later; null where it says so late.</summary>
        public Dictionary<TopicPartition, FoundOffset>? Early { get; set; }
    }

    private readonly record struct Snapshot(PositionPhase Phase, Position Position, Position FetchPosition, int Version, bool IsInFlight, long NotBeforeMs, int CheckedLeaderEpoch)
    {
        public static Snapshot Of(PartitionState state) =>
            new(state.Phase, state.Position, state.FetchPosition, state.Version, state.IsInFlight, state.NotBeforeMs, state.CheckedLeaderEpoch);
    }

    private sealed class World
    {
        private static readonly string[] Topics = ["a", "b"];

        private readonly Random _random;
        private readonly ConsumerOptions _options;
        private readonly Assignment _assignment = new();
        private readonly PositionMachine _machine;
        private readonly Dictionary<TopicPartition, LogModel> _logs = [];
        private readonly List<Question> _underWay = [];
        private readonly Dictionary<PartitionState, int> _marks = [];
        private readonly HashSet<PartitionState> _told = [];
        private bool _isCalm;
        private bool _isRefused;
        private long _now = 1000;

        public World(int seed, AutoOffsetReset reset)
        {
            _random = new(seed);
            _options = new() { GroupId = "g", AutoOffsetReset = reset, RetryBackoffMs = 100, RetryBackoffMaxMs = 1000 };
            _machine = new(_assignment, _options);
            foreach (TopicPartition partition in Topics.SelectMany(static topic => Enumerable.Range(0, 3).Select(index => new TopicPartition(topic, index))))
            {
                _logs[partition] = new(partition, _random);
            }

            _assignment.Replace([.. _logs.Keys]);
        }

        private ClusterView View
        {
            get
            {
                var tracker = new MetadataTracker(1, new Backoff(1, 1, new Random(1)), allowAutoCreation: false);
                tracker.OnResponse(
                    new()
                    {
                        Brokers = [new() { NodeId = 1, Host = "one", Port = 1 }, new() { NodeId = 2, Host = "two", Port = 2 }],
                        Topics = [.. Topics.Select(TopicOf)],
                    },
                    0);
                return tracker.View;
            }
        }

        public void Step()
        {
            _now += _random.Next(60);
            LogModel log = _logs.Values.ElementAt(_random.Next(_logs.Count));
            switch (_random.Next(24))
            {
                case 0:
                    log.Append();
                    break;
                case 1 when _random.Next(3) == 0:
                    log.DeleteSome();
                    break;
                case 2 when _random.Next(2) == 0:
                    log.LoseLeader();
                    break;
                case 3 or 4 when _random.Next(3) == 0 || log.Leader == LogModel.NoLeader:
                    log.Elect();
                    break;
                case 5:
                    Seek(log);
                    break;
                case 6:
                    Reset(log.Partition);
                    break;
                case 7:
                    Assign();
                    break;
                case 8:
                    log.Committed = _random.Next(3) == 0 ? null : At(log, _random.NextInt64(log.Start, log.End + 1));
                    break;
                case 9 when _random.Next(4) == 0:
                    _isRefused = !_isRefused;
                    break;
                case 10 or 11:
                    Read(log);
                    break;
                case < 17:
                    Ask();
                    break;
                default:
                    Deliver();
                    break;
            }

            TakeFailures();
        }

        /// <summary>Nothing fails any more, and nothing changes.</summary>
        public void Settle()
        {
            _isCalm = true;
            _isRefused = false;
            foreach (LogModel log in _logs.Values.Where(static log => log.Leader == LogModel.NoLeader))
            {
                log.Elect(mayTruncate: false);
            }

            _told.Clear();
            for (int i = 0; i < 50; i++)
            {
                _now += 2000;
                Ask();
                while (_underWay.Count > 0)
                {
                    Deliver();
                }

                TakeFailures();
            }
        }

        public void CheckAllAreFound()
        {
            Assert.Equal(long.MaxValue, _options.AutoOffsetReset.IsNone ? long.MaxValue : _machine.NextLookMs(_now));
            foreach (PartitionState state in _assignment.All)
            {
                LogModel log = _logs[state.Partition];
                if (state.Phase != PositionPhase.Fetching)
                {
                    Assert.True(_options.AutoOffsetReset.IsNone && _told.Contains(state), $"{state.Partition} is {state.Phase}, and nobody was told.");
                    continue;
                }

                if (state.FetchPosition.LeaderEpoch is { } epoch)
                {
                    Assert.Equal(log.LeaderEpoch, state.CheckedLeaderEpoch);
                    var (known, end) = log.EndOf(epoch);
                    Assert.Equal(epoch, known);
                    Assert.InRange(state.FetchPosition.Offset, 0, end);
                }
            }
        }

        private static OffsetAndMetadata At(LogModel log, long offset) => new(offset, "", log.EpochBefore(offset));

        private MetadataResponse.MetadataResponseTopic TopicOf(string topic) => _isRefused && topic == Topics[1]
            ? new() { Name = topic, ErrorCode = ErrorCode.TopicAuthorizationFailed }
            : new()
            {
                Name = topic,
                Partitions = [.. _logs.Values.Where(log => log.Partition.Topic == topic).Select(static log => new MetadataResponse.MetadataResponsePartition
                {
                    PartitionIndex = log.Partition.Partition,
                    LeaderId = log.Leader,
                    LeaderEpoch = log.LeaderEpoch,
                    ErrorCode = log.Leader == LogModel.NoLeader ? ErrorCode.LeaderNotAvailable : ErrorCode.None,
                })],
            };

        private int MarkOf(PartitionState state) => _marks.GetValueOrDefault(state);

        private void Seek(LogModel log)
        {
            if (_assignment.Find(log.Partition) is { } state)
            {
                OffsetAndMetadata to = At(log, _random.NextInt64(log.Start, log.End + 1));
                state.Seek(new(to.Offset, _random.Next(2) == 0 ? to.LeaderEpoch : null));
                _marks[state] = MarkOf(state) + 1;
            }
        }

        private void Reset(TopicPartition partition)
        {
            if (_assignment.Find(partition) is { } state)
            {
                state.Reset(_random.Next(2) == 0 ? AutoOffsetReset.Earliest : AutoOffsetReset.Latest);
                _marks[state] = MarkOf(state) + 1;
            }
        }

        /// <summary>Some are taken away, and some come, or come again, with no position.</summary>
        private void Assign() => _assignment.Replace([.. _logs.Keys.Where(_ => _random.Next(4) != 0)]);

        /// <summary>What a fetch and a poll do to a position.</summary>
        private void Read(LogModel log)
        {
            if (_assignment.Find(log.Partition) is { Phase: PositionPhase.Fetching, IsInFlight: false } state && state.FetchPosition.Offset <= log.End)
            {
                long to = _random.NextInt64(state.FetchPosition.Offset, log.End + 1);
                state.Fetched(to == state.FetchPosition.Offset ? state.FetchPosition : new(to, log.EpochBefore(to)), log.End, log.End, log.Start);
                state.Consume(state.FetchPosition);
            }
        }

        private void Ask()
        {
            ClusterView view = View;
            Begin(QuestionKind.Committed, 0, _machine.WithoutPosition(_now), view);
            foreach (var leader in _machine.ToReset(view, _now))
            {
                Begin(QuestionKind.Reset, leader.Key, [.. leader], view);
            }

            foreach (var leader in _machine.ToValidate(view, _now))
            {
                Begin(QuestionKind.Validation, leader.Key, [.. leader], view);
            }
        }

        private void Begin(QuestionKind kind, int leader, List<PartitionState> states, ClusterView view)
        {
            foreach (PartitionState state in states)
            {
                Assert.True(state.IsInFlight && state.NotBeforeMs <= _now);
                Assert.DoesNotContain(_underWay, question => question.Marks.TryGetValue(state, out int mark) && mark == MarkOf(state));
                Assert.True(leader == 0 || _logs[state.Partition].Leader == leader);
            }

            if (states.Count > 0)
            {
                Question question = new(kind, leader, [.. states.Select(static state => (state, state.Version))], states.ToDictionary(static state => state, MarkOf), view);
                question.Early = kind == QuestionKind.Committed || _random.Next(2) == 0 ? null : AnswersTo(question);
                _underWay.Add(question);
            }
        }

        private void Deliver()
        {
            if (_underWay.Count == 0)
            {
                return;
            }

            int place = _random.Next(_underWay.Count);
            Question question = _underWay[place];
            _underWay.RemoveAt(place);
            var before = _assignment.All.ToDictionary(static state => state, Snapshot.Of);

            Answer(question);

            foreach (PartitionState state in _assignment.All)
            {
                bool isAsked = question.Marks.TryGetValue(state, out int mark) && mark == MarkOf(state);
                if (!isAsked)
                {
                    Assert.Equal(before[state], Snapshot.Of(state));
                    continue;
                }

                Assert.False(state.IsInFlight);
                if (state.Version != before[state].Version || state.Phase != before[state].Phase)
                {
                    _marks[state] = mark + 1;
                }
            }
        }

        private void Answer(Question question)
        {
            if (!_isCalm && _random.Next(8) == 0)
            {
                _machine.OnFailure(question.Asked, new KafkaException(_random.Next(4) == 0 ? ErrorCode.GroupAuthorizationFailed : ErrorCode.NetworkException), _now);
                return;
            }

            // Of the partitions that are not read any more an answer tells as well.
            var logs = question.Asked.Select(asked => _logs[asked.State.Partition]).ToList();
            switch (question.Kind)
            {
                case QuestionKind.Committed:
                    var committed = logs.Where(static log => log.Committed is not null).ToDictionary(static log => log.Partition, static log => log.Committed!);
                    _machine.OnCommitted(question.Asked, committed, _now);
                    foreach (var (state, offset) in Current(question).Select(state => (state, committed.GetValueOrDefault(state.Partition))))
                    {
                        Assert.Equal(offset is not null ? PositionPhase.Fetching : _options.AutoOffsetReset.IsNone ? PositionPhase.Unknown : PositionPhase.Resetting, state.Phase);
                        Assert.True(offset is null || state.FetchPosition == new Position(offset.Offset, offset.LeaderEpoch));
                    }

                    break;
                case QuestionKind.Reset:
                    var found = question.Early ?? AnswersTo(question);
                    _machine.OnFound(question.Asked, found, _now);
                    foreach (PartitionState state in Current(question).Where(state => found.TryGetValue(state.Partition, out FoundOffset offset) && offset is { Error: ErrorCode.None, Offset: >= 0 }))
                    {
                        Assert.Equal((PositionPhase.Fetching, found[state.Partition].Offset), (state.Phase, state.FetchPosition.Offset));
                    }

                    break;
                default:
                    var ends = question.Early ?? AnswersTo(question);
                    var positions = Current(question).ToDictionary(static state => state, static state => state.FetchPosition);
                    _machine.OnEpochEnds(question.Asked, ends, question.View, _now);
                    foreach (var (state, position) in positions)
                    {
                        Assert.InRange(state.FetchPosition.Offset, 0, position.Offset);
                        // What was found good with one leader was not found good with the next.
                        Assert.InRange(state.CheckedLeaderEpoch, -1, question.View.FindPartition(state.Partition)!.LeaderEpoch);
                    }

                    break;
            }
        }

        private IEnumerable<PartitionState> Current(Question question) =>
            question.Marks.Where(pair => _assignment.Find(pair.Key.Partition) == pair.Key && pair.Value == MarkOf(pair.Key)).Select(static pair => pair.Key);

        private Dictionary<TopicPartition, FoundOffset> AnswersTo(Question question)
        {
            Dictionary<TopicPartition, FoundOffset> answers = [];
            foreach (PartitionState state in question.Asked.Select(static asked => asked.State))
            {
                LogModel log = _logs[state.Partition];
                int known = question.View.FindPartition(log.Partition)!.LeaderEpoch;
                ErrorCode error = log.Leader != question.Leader ? ErrorCode.NotLeaderOrFollower
                    : known != log.LeaderEpoch ? ErrorCode.FencedLeaderEpoch
                    : _isCalm ? ErrorCode.None
                    : _random.Next(12) switch { 0 => ErrorCode.LeaderNotAvailable, 1 => ErrorCode.TopicAuthorizationFailed, _ => ErrorCode.None };
                if (_isCalm || _random.Next(12) != 0)
                {
                    answers[log.Partition] = error != ErrorCode.None ? new(error, -1, -1, null)
                        : question.Kind == QuestionKind.Reset ? Place(log, state.ResetTo)
                        : log.EndOf(state.FetchPosition.LeaderEpoch ?? 0) is var (epoch, end) ? new(ErrorCode.None, end, -1, epoch)
                        : default;
                }
            }

            return answers;
        }

        private FoundOffset Place(LogModel log, AutoOffsetReset place)
        {
            long offset = place == AutoOffsetReset.Earliest ? log.Start
                : place == AutoOffsetReset.Latest ? log.End
                : _random.Next(3) == 0 ? -1
                : _random.NextInt64(log.Start, log.End + 1);
            return new(ErrorCode.None, offset, -1, offset < 0 ? null : log.EpochBefore(offset));
        }

        private void TakeFailures()
        {
            while (_machine.TakeFailure() is { } failure)
            {
                if (failure is NoOffsetException without)
                {
                    Assert.True(_options.AutoOffsetReset.IsNone);
                    // Of one that was taken away meanwhile it may tell beside the others.
                    _told.UnionWith(without.Partitions.Keys.Select(_assignment.Find).OfType<PartitionState>());
                }
                else
                {
                    Assert.Contains(failure.Code, new[] { ErrorCode.GroupAuthorizationFailed, ErrorCode.TopicAuthorizationFailed });
                    Assert.False(_isCalm && failure.Code == ErrorCode.GroupAuthorizationFailed);
                }
            }
        }
    }
}
