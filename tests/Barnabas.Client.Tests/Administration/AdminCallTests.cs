using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Administration;

/// <summary>How calls are routed, tried again and given up, at a fake cluster.</summary>
[Collection<OnManualClock>]
public sealed class AdminCallTests : IAsyncDisposable
{
    private static readonly TopicPartition A0 = new("a", 0);
    private static readonly TopicPartition A1 = new("a", 1);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;
    private readonly AdminClient _admin;

    public AdminCallTests()
    {
        _cluster = new(_time, brokers: 3);
        _admin = new(new AdminOptions { BootstrapServers = _cluster.BootstrapServers, Time = _time, Dialer = _cluster.Dialer }, new Random(1));
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Topics_are_created_at_the_controller_and_each_has_its_outcome()
    {
        _cluster.ControllerId = 2;
        _cluster.AddTopic("old");
        var outcomes = await _time.RunAsync(_admin.CreateTopicsAsync([new("new", 3), new("old")], cancellation: Token));
        Assert.Equal(3, outcomes["new"].Value.Partitions);
        Assert.Equal(ErrorCode.TopicAlreadyExists, outcomes["old"].Error!.Code);
        Assert.Equal(["old"], outcomes.Failures.Select(static failure => failure.Key));
        var error = Assert.Throws<KafkaException>(outcomes.EnsureSuccess);
        Assert.StartsWith("old: ", error.Message);
        Assert.All(_cluster.Requests.Where(static request => request.Key == ApiKey.CreateTopics), static request => Assert.Equal(2, request.BrokerId));
    }

    [Fact]
    public async Task Controller_that_moved_is_found_and_only_what_failed_is_asked_again()
    {
        await _time.RunAsync(_admin.ListTopicsAsync(cancellation: Token));
        _cluster.Next(ApiKey.CreateTopics, FakeReply.Change<CreateTopicsResponse>(response =>
        {
            response.Topics.Find(static topic => topic.Name == "b")!.ErrorCode = ErrorCode.NotController;
            _cluster.RemoveTopic("b");
            _cluster.ControllerId = 3;
        }));
        var creating = _admin.CreateTopicsAsync([new("a"), new("b")], cancellation: Token);
        (await _time.RunAsync(creating)).EnsureSuccess();
        FakeRequest second = await _cluster.AskedAsync(ApiKey.CreateTopics, 2);
        Assert.Equal(3, second.BrokerId);
        Assert.Equal("b", Assert.Single(((CreateTopicsRequest)second.Body).Topics).Name);
    }

    [Fact]
    public async Task Reassignment_may_be_forbidden_to_change_the_number_of_replicas()
    {
        var targets = new Dictionary<TopicPartition, ImmutableArray<int>?> { [A0] = [1, 2] };
        foreach (short version in new short[] { 1, 0 })
        {
            _cluster.Brokers[0].Support(ApiKey.AlterPartitionReassignments, 0, version);
            _cluster.On<AlterPartitionReassignmentsRequest>(static request => new AlterPartitionReassignmentsResponse
            {
                Responses = [new() { Name = "a", Partitions = [new() { PartitionIndex = 0, ErrorCode = request.AllowReplicationFactorChange ? ErrorCode.None : ErrorCode.InvalidReplicationFactor }] }],
            });
            (await _time.RunAsync(_admin.AlterPartitionReassignmentsAsync(targets, cancellation: Token))).EnsureSuccess();
            var refused = await _time.RunAsync(_admin.AlterPartitionReassignmentsAsync(targets, new() { AllowReplicationFactorChange = false }, Token));
            Assert.Equal(version == 0 ? ErrorCode.UnsupportedVersion : ErrorCode.InvalidReplicationFactor, refused[A0].Error!.Code);
            await _cluster.Brokers[0].DropConnectionsAsync();
        }
    }

    [Fact]
    public async Task Lost_connection_is_tried_again()
    {
        _cluster.Next(ApiKey.CreateTopics, FakeReply.Drop);
        _cluster.Next(ApiKey.CreateTopics, FakeReply.Drop);
        (await _time.RunAsync(_admin.CreateTopicsAsync([new("a")], cancellation: Token))).EnsureSuccess();
        Assert.Equal(3, _cluster.Count(ApiKey.CreateTopics));
    }

    [Fact]
    public async Task Call_that_no_broker_answers_says_why()
    {
        foreach (FakeBroker broker in _cluster.Brokers)
        {
            await broker.StopAsync();
        }

        var error = await Assert.ThrowsAsync<KafkaTimeoutException>(() => _time.RunAsync(_admin.ListTopicsAsync(cancellation: Token)));
        Assert.StartsWith("listTopics took longer than 60000 ms; last: No connection to ", error.Message);
        Assert.EndsWith("refused.", error.Message);
    }

    [Fact]
    public async Task Call_that_takes_too_long_says_what_it_waited_for()
    {
        _cluster.On(ApiKey.CreateTopics, FakeReply.Change<CreateTopicsResponse>(static response => response.Topics.ForEach(static topic => topic.ErrorCode = ErrorCode.NotController)));
        var outcomes = await _time.RunAsync(_admin.CreateTopicsAsync([new("a")], new() { ValidateOnly = true }, Token));
        var error = Assert.IsType<KafkaTimeoutException>(outcomes["a"].Error);
        Assert.Equal(ErrorCode.NotController, Assert.IsType<KafkaException>(error.InnerException).Code);
        Assert.Contains("createTopics took longer than 60000 ms", error.Message);
        Assert.InRange(_time.Elapsed.TotalSeconds, 59, 62);
    }

    [Fact]
    public async Task Call_has_a_time_of_its_own()
    {
        _cluster.On(ApiKey.DescribeCluster, FakeReply.Never);
        var describing = _admin.DescribeClusterAsync(new() { Timeout = TimeSpan.FromSeconds(5) }, Token);
        await _cluster.AskedAsync(ApiKey.DescribeCluster);
        await _time.PassAsync(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(6));
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => describing);
        Assert.IsType<KafkaTimeoutException>(describing.Exception!.InnerException!.InnerException);
    }

    [Fact]
    public async Task Cancelled_call_is_cancelled()
    {
        _cluster.On(ApiKey.DescribeCluster, FakeReply.Never);
        using var cancel = new CancellationTokenSource();
        var describing = _admin.DescribeClusterAsync(cancellation: cancel.Token);
        await _cluster.AskedAsync(ApiKey.DescribeCluster);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => describing);
    }

    [Fact]
    public async Task Closing_ends_calls()
    {
        _cluster.On(ApiKey.DescribeCluster, FakeReply.Never);
        var describing = _admin.DescribeClusterAsync(cancellation: Token);
        await _cluster.AskedAsync(ApiKey.DescribeCluster);
        await _admin.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => _time.RunAsync(describing));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => _admin.ListTopicsAsync(cancellation: Token));
    }

    [Fact]
    public async Task Offsets_are_asked_of_the_leaders_and_a_leader_that_moved_is_found()
    {
        var topic = _cluster.AddTopic("a", partitions: 2);
        _cluster.Next(ApiKey.ListOffsets, request =>
        {
            topic.Partitions[0].MoveTo(3);
            topic.Partitions[1].MoveTo(3);
            return FakeReply.Default;
        });
        var outcomes = await _time.RunAsync(_admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [A0] = OffsetSpec.Latest, [A1] = OffsetSpec.Earliest }, cancellation: Token));
        Assert.Equal(0, outcomes.EnsureSuccess()[A0].Offset);
        Assert.Equal(3, _cluster.Requests.Last(static request => request.Key == ApiKey.ListOffsets).BrokerId);
    }

    [Fact]
    public async Task Topic_that_is_unknown_is_waited_for_where_its_leader_is_needed()
    {
        int asked = 0;
        _cluster.On<MetadataRequest>(_ =>
        {
            if (++asked == 4)
            {
                _cluster.AddTopic("a");
            }

            return FakeReply.Default;
        });
        (await _time.RunAsync(_admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [A0] = OffsetSpec.Latest }, cancellation: Token))).EnsureSuccess();
    }

    [Fact]
    public async Task Kind_of_offset_that_a_broker_is_too_old_for_is_unsupported_and_others_are_found()
    {
        _cluster.AddTopic("a", partitions: 2);
        foreach (var broker in _cluster.Brokers)
        {
            broker.Support(ApiKey.ListOffsets, 0, 6);
        }

        var outcomes = await _time.RunAsync(_admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [A0] = OffsetSpec.MaxTimestamp, [A1] = OffsetSpec.Latest }, cancellation: Token));
        Assert.Equal(ErrorCode.UnsupportedVersion, outcomes[A0].Error!.Code);
        Assert.True(outcomes[A1].IsSuccess);
    }

    [Fact]
    public async Task The_bootstrap_connection_is_used_for_the_broker_at_its_address()
    {
        await _time.RunAsync(_admin.ListTopicsAsync(cancellation: Token));

        Assert.Equal(1, _cluster.Count(ApiKey.ApiVersions));
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(3, 3)]
    public async Task Coordinators_of_many_groups_are_looked_up_in_one_request_if_the_broker_can(short version, int requests)
    {
        foreach (FakeBroker broker in _cluster.Brokers)
        {
            broker.Support(ApiKey.FindCoordinator, 0, version);
            _cluster.MoveCoordinator($"g{broker.Id}", broker.Id);
        }

        var groups = _cluster.Brokers.ToDictionary(static broker => $"g{broker.Id}", static IReadOnlyCollection<TopicPartition>? (_) => null);
        (await _time.RunAsync(_admin.ListConsumerGroupOffsetsAsync(groups, cancellation: Token))).EnsureSuccess();

        Assert.Equal((requests, 3), (_cluster.Count(ApiKey.FindCoordinator), _cluster.Count(ApiKey.OffsetFetch)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leaders_that_the_caller_knows_save_a_metadata_request_unless_they_have_moved(bool hasMoved)
    {
        int leader = _cluster.AddTopic("a").Partitions[0].Leader;
        var options = new ListOffsetsOptions { Leaders = new Dictionary<TopicPartition, int> { [A0] = hasMoved ? leader % 3 + 1 : leader } };

        (await _time.RunAsync(_admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [A0] = OffsetSpec.Latest }, options, Token))).EnsureSuccess();

        Assert.Equal(hasMoved ? 2 : 1, _cluster.Count(ApiKey.Metadata));
    }

    [Fact]
    public async Task Coordinator_that_moved_or_loads_is_asked_again()
    {
        _cluster.MoveCoordinator("g", 2);
        _cluster.AddTopic("a");
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [A0] = new(5, "m") };
        (await _time.RunAsync(_admin.AlterConsumerGroupOffsetsAsync("g", offsets, cancellation: Token))).EnsureSuccess();
        _cluster.MoveCoordinator("g", 3);
        _cluster.Broker(3).Next(ApiKey.OffsetFetch, FakeReply.Change<OffsetFetchResponse>(static response => response.Groups[0].ErrorCode = ErrorCode.CoordinatorLoadInProgress));
        var committed = await _time.RunAsync(_admin.ListConsumerGroupOffsetsAsync("g", cancellation: Token));
        Assert.Equal(new OffsetAndMetadata(5, "m"), committed[A0].Value);
        Assert.Equal([2, 3, 3], _cluster.Requests.Where(static request => request.Key == ApiKey.OffsetFetch).Select(static request => request.BrokerId));
        Assert.Equal(2, _cluster.Count(ApiKey.FindCoordinator));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(9)]
    [InlineData(10)]
    public async Task Committed_offsets_are_read_in_every_version(short version)
    {
        _cluster.AddTopic("a", partitions: 2);
        _cluster.Group("g").Offsets[("a", 1)] = new(7, 3, "m");
        _cluster.Broker(1).Support(ApiKey.OffsetFetch, 0, version);
        var all = await _time.RunAsync(_admin.ListConsumerGroupOffsetsAsync("g", cancellation: Token));
        Assert.Equal([A1], all.Keys);
        var some = await _time.RunAsync(_admin.ListConsumerGroupOffsetsAsync("g", [A0, A1], cancellation: Token));
        Assert.Null(some[A0].Value);
        Assert.Equal(7, some[A1].Value!.Offset);
    }

    [Fact]
    public async Task Groups_are_gathered_from_every_broker()
    {
        _cluster.On<ListGroupsRequest>(_ => FakeReply.Default);
        _cluster.On(ApiKey.ListGroups, static asked => FakeReply.Answer(new ListGroupsResponse
        {
            Groups = [new() { GroupId = $"g{asked.BrokerId}", ProtocolType = asked.BrokerId == 2 ? "connect" : "consumer", GroupState = "Stable", GroupType = "classic" }],
        }));
        _cluster.Broker(3).Next(ApiKey.ListGroups, FakeReply.Answer(new ListGroupsResponse { ErrorCode = ErrorCode.CoordinatorLoadInProgress }));
        var groups = await _time.RunAsync(_admin.ListGroupsAsync(cancellation: Token));
        Assert.Equal(["g1", "g2", "g3"], groups.Select(static group => group.GroupId));
        Assert.Equal(GroupState.Stable, groups[0].State);
        Assert.Equal(GroupType.Classic, groups[0].Type);
        Assert.Equal(["g1", "g3"], (await _time.RunAsync(_admin.ListConsumerGroupsAsync(cancellation: Token))).Select(static group => group.GroupId));
    }

    [Fact]
    public async Task Configuration_of_a_broker_is_asked_of_that_broker()
    {
        _cluster.On<DescribeConfigsRequest>(static request => new DescribeConfigsResponse
        {
            Results = [.. request.Resources.Select(static resource => new DescribeConfigsResponse.DescribeConfigsResult { ResourceType = resource.ResourceType, ResourceName = resource.ResourceName })],
        });
        (await _time.RunAsync(_admin.DescribeConfigsAsync([ConfigResource.Broker(3), ConfigResource.Broker(2), ConfigResource.Topic("a")], cancellation: Token))).EnsureSuccess();
        var asked = _cluster.Requests.Where(static request => request.Key == ApiKey.DescribeConfigs).SelectMany(static request => ((DescribeConfigsRequest)request.Body).Resources.Select(resource => (resource.ResourceName, request.BrokerId))).ToDictionary();
        Assert.Equal(3, asked["3"]);
        Assert.Equal(2, asked["2"]);
        Assert.Contains("a", asked.Keys);
    }

    [Fact]
    public async Task What_the_answer_does_not_name_failed()
    {
        _cluster.On<DeleteTopicsRequest>(static _ => new DeleteTopicsResponse());
        var outcomes = await _time.RunAsync(_admin.DeleteTopicsAsync(["a"], cancellation: Token));
        Assert.Equal(ErrorCode.UnknownServerError, outcomes["a"].Error!.Code);
    }

    [Fact]
    public async Task Quota_is_waited_for()
    {
        _cluster.Next(ApiKey.CreateTopics, FakeReply.Answer(new CreateTopicsResponse { ThrottleTimeMs = 1500, Topics = [new() { Name = "a", ErrorCode = ErrorCode.ThrottlingQuotaExceeded }] }));
        (await _time.RunAsync(_admin.CreateTopicsAsync([new("a")], cancellation: Token))).EnsureSuccess();
        FakeRequest[] requests = [.. _cluster.Requests.Where(static request => request.Key == ApiKey.CreateTopics)];
        Assert.True(requests[1].At - requests[0].At >= TimeSpan.FromMilliseconds(1500));
    }

    [Fact]
    public async Task Topics_are_described_in_pages()
    {
        _cluster.On<DescribeTopicPartitionsRequest>(request =>
        {
            int from = request.Cursor?.PartitionIndex ?? 0;
            return new DescribeTopicPartitionsResponse
            {
                Topics = [new() { Name = "a", Partitions = [.. Enumerable.Range(from, 2).Select(static index => new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition { PartitionIndex = index, LeaderId = 1, ReplicaNodes = [1, 9], IsrNodes = [1] })] }],
                NextCursor = from + 2 < 6 ? new() { TopicName = "a", PartitionIndex = from + 2 } : null,
            };
        });
        var topic = (await _time.RunAsync(_admin.DescribeTopicsAsync(["a"], new() { PartitionsPerAnswer = 2 }, Token)))["a"].Value;
        Assert.Equal([0, 1, 2, 3, 4, 5], topic.Partitions.Select(static partition => partition.Partition));
        Assert.Equal(["fake-1", ""], topic.Partitions[0].Replicas.Select(static node => node.Host));
    }

    [Theory]
    [InlineData(700)]
    [InlineData(2000)]
    public async Task Pages_of_many_topics_repeat_only_the_next_names(int topicsPerPage)
    {
        string[] names = [.. Enumerable.Range(0, 5000).Select(static number => $"t{number}")];
        int mostNames = 0;
        _cluster.On<DescribeTopicPartitionsRequest>(request =>
        {
            mostNames = Math.Max(mostNames, request.Topics.Count);
            var response = new DescribeTopicPartitionsResponse();
            request.Topics.Take(topicsPerPage).ToList().ForEach(topic => response.Topics.Add(
                new() { Name = topic.Name, Partitions = [new() { LeaderId = 1, ReplicaNodes = [1], IsrNodes = [1] }] }));
            response.NextCursor = request.Topics.ElementAtOrDefault(topicsPerPage) is { } next ? new() { TopicName = next.Name } : null;
            return response;
        });

        var topics = await _time.RunAsync(_admin.DescribeTopicsAsync(names, cancellation: Token));

        Assert.All(names, name => Assert.Single(topics[name].Value.Partitions));
        Assert.Equal(2000, mostNames);
    }

    [Fact]
    public async Task Settings_of_many_topics_are_read_in_several_requests()
    {
        ConfigResource[] topics = [.. Enumerable.Range(0, 2500).Select(static number => ConfigResource.Topic($"t{number}"))];
        List<int> sizes = [];
        _cluster.On<DescribeConfigsRequest>(request =>
        {
            sizes.Add(request.Resources.Count);
            var response = new DescribeConfigsResponse();
            request.Resources.ForEach(one => response.Results.Add(new() { ResourceType = one.ResourceType, ResourceName = one.ResourceName }));
            return response;
        });

        var settings = await _time.RunAsync(_admin.DescribeConfigsAsync(topics, cancellation: Token));

        Assert.All(topics, topic => Assert.True(settings[topic].IsSuccess));
        Assert.Equal([1000, 1000, 500], sizes);
    }

    [Fact]
    public async Task Moves_of_very_many_partitions_are_picked_from_the_list_of_all()
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, 20_000).Select(static index => new TopicPartition("a", index))];
        _cluster.On<ListPartitionReassignmentsRequest>(static request => new ListPartitionReassignmentsResponse
        {
            Topics = request.Topics is not null ? [] :
            [
                new() { Name = "a", Partitions = [new() { PartitionIndex = 7 }] },
                new() { Name = "b", Partitions = [new() { PartitionIndex = 7 }] },
            ],
        });

        var moves = await _time.RunAsync(_admin.ListPartitionReassignmentsAsync(partitions, cancellation: Token));

        Assert.Equal([new TopicPartition("a", 7)], moves.Keys);
    }

    [Fact]
    public async Task Topic_on_a_broker_that_has_just_joined_is_described_with_its_address_and_rack()
    {
        await _time.RunAsync(_admin.ListTopicsAsync(cancellation: Token));
        FakeBroker joined = _cluster.AddBroker(4);
        joined.Rack = "west";
        _cluster.On<DescribeTopicPartitionsRequest>(static _ => new DescribeTopicPartitionsResponse
        {
            Topics = [new() { Name = "a", Partitions = [new() { LeaderId = 4, ReplicaNodes = [4], IsrNodes = [4] }] }],
        });

        var topic = (await _time.RunAsync(_admin.DescribeTopicsAsync(["a"], cancellation: Token)))["a"].Value;

        Assert.Equal(new(4, joined.Host, joined.Port, "west"), topic.Partitions[0].Leader);
    }

    [Fact]
    public async Task Replicas_are_looked_for_in_the_directories_of_their_own_brokers()
    {
        _cluster.On<DescribeLogDirsRequest>(static request => new DescribeLogDirsResponse
        {
            Results =
            [
                new() { LogDir = "/one", Topics = [.. request.Topics!.Select(static topic => new DescribeLogDirsResponse.DescribeLogDirsTopic { Name = topic.Topic, Partitions = [new() { PartitionIndex = 0, OffsetLag = 3 }] })] },
                new() { LogDir = "/two", Topics = [new() { Name = "a", Partitions = [new() { PartitionIndex = 0, OffsetLag = 9, IsFutureKey = true }] }] },
                new() { LogDir = "/broken", ErrorCode = ErrorCode.KafkaStorageError },
            ],
        });

        var outcomes = await _time.RunAsync(_admin.DescribeReplicaLogDirsAsync([new(A0, 2), new(A1, 2), new(A0, 3)], cancellation: Token));

        Assert.Equal(new ReplicaLogDirs("/one", 3, "/two", 9), outcomes[new(A0, 2)].Value);
        Assert.Equal(new ReplicaLogDirs(null, -1, null, -1), outcomes[new(A1, 2)].Value);
        Assert.Equal("/one", outcomes[new(A0, 3)].Value.Path);
        var asked = _cluster.Requests.Where(static request => request.Key == ApiKey.DescribeLogDirs).ToDictionary(static request => request.BrokerId, static request => ((DescribeLogDirsRequest)request.Body).Topics!);
        Assert.Equal([2, 3], asked.Keys.Order());
        Assert.Equal([0, 1], Assert.Single(asked[2]).Partitions);
    }

    [Fact]
    public async Task Replicas_move_to_directories_of_their_own_brokers_and_one_that_is_still_to_come_is_waited_for()
    {
        int asked = 0;
        _cluster.On<AlterReplicaLogDirsRequest>(request => new AlterReplicaLogDirsResponse
        {
            Results =
            [
                .. request.Dirs.SelectMany(static directory => directory.Topics).Select(topic => new AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult
                {
                    TopicName = topic.Name,
                    Partitions = topic.Partitions.ConvertAll(partition => new AlterReplicaLogDirsResponse.AlterReplicaLogDirPartitionResult
                    {
                        PartitionIndex = partition,
                        ErrorCode = partition == 1 && asked++ == 0 ? ErrorCode.ReplicaNotAvailable : ErrorCode.None,
                    }),
                }),
            ],
        });

        var outcomes = await _time.RunAsync(_admin.AlterReplicaLogDirsAsync(
            new Dictionary<TopicPartitionReplica, string> { [new(A0, 2)] = "/one", [new(A1, 2)] = "/two", [new(A0, 3)] = "/one" }, cancellation: Token));

        Assert.True(outcomes.AllSucceeded);
        string[] requests = [.. _cluster.Requests.Where(static request => request.Key == ApiKey.AlterReplicaLogDirs).Select(static request =>
            $"{request.BrokerId}: {string.Join(' ', ((AlterReplicaLogDirsRequest)request.Body).Dirs.Select(static directory => directory.Path))}")];
        Assert.Equal(["2: /one /two", "2: /two", "3: /one"], requests.Order());
    }

    [Fact]
    public async Task Directory_that_cannot_be_described_fails_the_replicas_of_its_broker_alone()
    {
        _cluster.On(ApiKey.DescribeLogDirs, static request => FakeReply.Answer(request.BrokerId == 2
            ? new DescribeLogDirsResponse { Results = [new() { LogDir = "/one", ErrorCode = ErrorCode.UnknownServerError }] }
            : new DescribeLogDirsResponse()));

        var outcomes = await _time.RunAsync(_admin.DescribeReplicaLogDirsAsync([new(A0, 2), new(A0, 3)], cancellation: Token));

        Assert.Equal(ErrorCode.UnknownServerError, outcomes[new(A0, 2)].Error!.Code);
        Assert.Null(outcomes[new(A0, 3)].Value.Path);
    }

    [Fact]
    public async Task Classic_groups_are_described_whatever_their_members_are()
    {
        _cluster.On<DescribeGroupsRequest>(static _ => new DescribeGroupsResponse
        {
            Groups =
            [
                new() { GroupId = "workers", GroupState = "Stable", ProtocolType = "connect", ProtocolData = "sessioned", Members = [new() { MemberId = "w", ClientId = "c", ClientHost = "/h", MemberAssignment = new byte[] { 9, 9, 9 } }] },
                new() { GroupId = "broken", GroupState = "Stable", ProtocolType = "consumer", ProtocolData = "range", Members = [new() { MemberId = "b", MemberAssignment = new byte[] { 0, 3, 127, 127, 127 } }] },
                new() { GroupId = "none", ErrorCode = ErrorCode.GroupIdNotFound },
            ],
        });

        var outcomes = await _time.RunAsync(_admin.DescribeClassicGroupsAsync(["workers", "broken", "none"], cancellation: Token));

        var workers = outcomes["workers"].Value;
        Assert.Equal(("connect", "sessioned", GroupState.Stable, false), (workers.ProtocolType, workers.ProtocolData, workers.State, workers.IsSimple));
        Assert.Empty(Assert.Single(workers.Members).Assignment);
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, outcomes["broken"].Error!.Code);
        Assert.Equal(ErrorCode.GroupIdNotFound, outcomes["none"].Error!.Code);
    }

    [Fact]
    public async Task Old_broker_describes_topics_and_the_cluster_by_its_metadata()
    {
        var created = _cluster.AddTopic("a", partitions: 3);
        foreach (var broker in _cluster.Brokers)
        {
            broker.Withdraw(ApiKey.DescribeTopicPartitions);
            broker.Withdraw(ApiKey.DescribeCluster);
        }

        var topics = await _time.RunAsync(_admin.DescribeTopicsAsync(["a", "b"], cancellation: Token));
        Assert.Equal(3, topics["a"].Value.Partitions.Length);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, topics["b"].Error!.Code);
        Assert.Equal("a", (await _time.RunAsync(_admin.DescribeTopicsAsync([created.Id], cancellation: Token)))[created.Id].Value.Name);
        var cluster = await _time.RunAsync(_admin.DescribeClusterAsync(cancellation: Token));
        Assert.Equal([1, 2, 3], cluster.Nodes.Select(static node => node.Id));
        Assert.Equal(1, cluster.Controller!.Id);
    }
}
