using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>The requests with which a restore marks, replaces and deletes its topic.</summary>
public sealed class TopicSuccessionTests
{
    private readonly TestController _cluster = new(brokers: 4);
    private readonly Guid _id;

    public TopicSuccessionTests() => _id = _cluster.Assign("orders", [3, 1], (MirrorSetting.Key, "held"), ("same", "1"), ("old", "1"));

    private TopicImage Orders => _cluster.Image.Topics.Find("orders")!;

    private string? Mark => _cluster.Image.Configurations.OfTopic("orders").GetValueOrDefault(MirrorSetting.Key);

    [Fact]
    public void One_batch_replaces_the_topic_and_its_settings_above_its_epochs()
    {
        _cluster.Fence(3);
        int epoch = Orders.Partitions[0].LeaderEpoch;

        var result = _cluster.Controller.CreateTopics(Creation(Condition(_id, "held")));

        Assert.True(result.IsAtomic);
        Assert.Equal(_cluster.Apply(result).Topics[0].TopicId, Orders.Id);
        Assert.Null(_cluster.Image.Topics.Find(_id));
        Assert.Equal([$"{MirrorSetting.Key}=filled", "same=1"], _cluster.Image.Configurations.OfTopic("orders").Select(static one => $"{one.Key}={one.Value}"));
        Assert.NotEqual(0, epoch);
        Assert.All(Orders.Partitions, partition => Assert.Equal(epoch + 1, partition.LeaderEpoch));
    }

    [Fact]
    public void A_topic_remembers_the_restore_that_has_filled_it_also_in_a_snapshot_and_its_successor_does_not()
    {
        const string Filling = "copying:backup/c~since.3/tUhPDcXgTYqq51kyxS8Cjg";
        const string Held = "copying:backup/c~since.9~original/tUhPDcXgTYqq51kyxS8Cjg";
        SetMark(Filling, Condition(_id, "held"));
        SetMark(Held, Condition(_id, Filling));

        Assert.Equal(Filling, Orders.Origin);
        Assert.Equal(Filling, Canonical.Replay(ImageWriter.Write(_cluster.Image)).Topics.Find("orders")!.Origin);
        Assert.Equal(ErrorCode.None, Create(Creation(Condition(_id, Held))));
        Assert.Null(Orders.Origin);
    }

    [Theory]
    [InlineData(true, "taken")]
    [InlineData(true, "")]
    [InlineData(false, "held")]
    public void Nothing_changes_a_topic_with_another_id_or_mark(bool hasId, string mark)
    {
        RawTaggedField condition = Condition(hasId ? _id : TestController.Directory, mark);

        Assert.Equal(ErrorCode.PolicyViolation, Create(Creation(condition)));
        Assert.Equal(ErrorCode.PolicyViolation, SetMark("mine", condition));
        Assert.Equal(ErrorCode.PolicyViolation, Delete(condition));

        Assert.Equal((_id, "held"), (Orders.Id, Mark));
    }

    [Fact]
    public void A_repeated_change_of_the_mark_succeeds_and_a_repeated_replacement_changes_nothing()
    {
        Assert.Equal(ErrorCode.None, SetMark("mine", Condition(_id, "held")));
        Assert.Equal(ErrorCode.None, SetMark("mine", Condition(_id, "held")));
        Assert.Equal(ErrorCode.None, Create(Creation(Condition(_id, "mine"))));
        Guid successor = Orders.Id;

        Assert.Equal(ErrorCode.PolicyViolation, Create(Creation(Condition(_id, "mine"))));
        Assert.Equal((successor, "filled"), (Orders.Id, Mark));
    }

    [Fact]
    public void The_topic_stays_after_a_dry_run_and_if_its_successor_is_refused()
    {
        CreateTopicsRequest trial = Creation(Condition(_id, "held"));
        trial.ValidateOnly = true;
        CreateTopicsRequest tooWide = Creation(Condition(_id, "held"));
        tooWide.Topics[0].ReplicationFactor = 5;
        CreateTopicsRequest two = Creation(Condition(_id, "held"));
        two.Topics.Add(new() { Name = "other", NumPartitions = 1, ReplicationFactor = 1 });

        Assert.Equal(ErrorCode.None, Create(trial));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Create(tooWide));
        Assert.Equal(ErrorCode.InvalidRequest, Create(two));
        Assert.Equal(ErrorCode.InvalidRequest, Create(Creation(new RawTaggedField(ExtensionTags.TopicCondition, new byte[3]))));
        Assert.Equal(ErrorCode.TopicAlreadyExists, Create(Creation(Inheritance(7))));

        Assert.Equal(_id, Orders.Id);
    }

    [Theory]
    [InlineData(MirrorSetting.Backup, ErrorCode.None)]
    [InlineData("other-cluster", ErrorCode.PolicyViolation)]
    public void Only_a_restore_replaces_a_protected_topic(string source, ErrorCode expected)
    {
        _cluster.Configure(ConfigResource.ClusterDefault, "barnabas.topic.rule.all", "protected=true");
        CreateTopicsRequest request = Creation(Condition(_id, "held"));
        request.Topics[0].Configs[0].Value = $"{new MirrorSetting(source, "x", _id)}";

        Assert.Equal(expected, Create(request));
        Assert.Equal(expected != ErrorCode.None, Orders.Id == _id);
    }

    [Theory]
    [InlineData(70, 70)]
    [InlineData(int.MaxValue, int.MaxValue / 2)]
    public void A_deleted_topic_returns_to_its_brokers_that_run(int requestedEpoch, int epoch)
    {
        Assert.Equal(ErrorCode.None, Delete(Condition(_id, "held")));
        _cluster.Fence(4);

        Assert.Equal(ErrorCode.None, Create(Creation(Inheritance(requestedEpoch, [3, 1], [3, 1], [4, 1], [9, 1], [1]))));

        Assert.All(Orders.Partitions[..2], static kept => Assert.Equal([3, 1, 3], [.. kept.Replicas, kept.Leader]));
        Assert.All(Orders.Partitions, partition => Assert.Equal((2, 2, epoch), (partition.Replicas.Length, partition.Isr.Length, partition.LeaderEpoch)));
    }

    private static RawTaggedField Condition(Guid id, string mark) =>
        ExtensionField.Of(ExtensionTags.TopicCondition, new TopicCondition { TopicId = id, Mark = mark });

    private static RawTaggedField Inheritance(int epoch, params List<int>[] replicas) => ExtensionField.Of(
        ExtensionTags.TopicInheritance,
        new TopicInheritance
        {
            MinLeaderEpoch = epoch,
            Partitions = [.. replicas.Select(static brokers => new TopicInheritance.EarlierPartition { Replicas = brokers })],
        });

    private static CreateTopicsRequest Creation(RawTaggedField field) => new()
    {
        Topics =
        [
            new()
            {
                Name = "orders",
                NumPartitions = 6,
                ReplicationFactor = 2,
                Configs = [new() { Name = MirrorSetting.Key, Value = "filled" }, new() { Name = "same", Value = "1" }],
                UnknownTaggedFields = [field],
            },
        ],
    };

    private ErrorCode Create(CreateTopicsRequest request) => _cluster.Apply(_cluster.Controller.CreateTopics(request)).Topics[0].ErrorCode;

    private ErrorCode Delete(RawTaggedField condition)
    {
        var request = new DeleteTopicsRequest { Topics = [new() { TopicId = _id, UnknownTaggedFields = [condition] }] };
        return _cluster.Apply(_cluster.Controller.DeleteTopics(request, DeleteTopicsRequest.HighestVersion)).Responses[0].ErrorCode;
    }

    private ErrorCode SetMark(string mark, RawTaggedField condition)
    {
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = (sbyte)ConfigResourceType.Topic,
            ResourceName = "orders",
            Configs = [new() { Name = MirrorSetting.Key, Value = mark }],
            UnknownTaggedFields = [condition],
        };
        return _cluster.Apply(_cluster.Controller.IncrementalAlterConfigs(new() { Resources = [resource] })).Responses[0].ErrorCode;
    }
}
