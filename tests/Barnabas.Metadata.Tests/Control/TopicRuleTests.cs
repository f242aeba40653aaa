using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>How the controller judges changes of topics by the cluster's rules.</summary>
public sealed class TopicRuleTests
{
    private readonly TestController _cluster = new(brokers: 4);

    [Theory]
    [InlineData("name=[a-z]+", "Orders", "name must match [a-z]+, not Orders")]
    [InlineData("name=[a-z]+", "orders1", "name must match [a-z]+, not orders1")]
    [InlineData("name=(a+)+b", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "name must match")]
    [InlineData("partitions=..5", "orders", "partitions must be at most 5, not 6")]
    [InlineData("replicas=3..", "orders", "replicas must be at least 3, not 2")]
    [InlineData("replicas=1|3", "orders", "replicas must be 1 or 3, not 2")]
    [InlineData("retention.ms=10..20", "orders", "retention.ms must be from 10 to 20, not -1")]
    [InlineData("list=a", "orders", "list must be a, not a,b")]
    [InlineData("later=.. replicas=3..", "orders", "replicas must be at least 3")]
    [InlineData("replicas=3..", "__mine", "replicas must be at least 3")]
    [InlineData("name=[a-z]+ partitions=6 replicas=2..3 retention.ms=10.. list=B,a", "orders", null)]
    [InlineData("name=[a-z]+", "orders.billing.dead-letter", null)]
    [InlineData("name=[a-z]+", "orders.billing.retry-12", null)]
    [InlineData("name=[a-z]+", "Orders.billing.redrive", "name must match")]
    [InlineData("name=[a-z]+", "orders.billing.other", "name must match")]
    [InlineData("prefix=prod. replicas=3..", "orders", null)]
    [InlineData("except=a|*-changelog replicas=3..", "app-changelog", null)]
    [InlineData("except=connect-* replicas=3..", "connect-offsets", null)]
    [InlineData("replicas=3..", "__consumer_offsets", null)]
    [InlineData("replicas=3..", "_schemas", null)]
    public void A_new_topic_must_comply_also_in_a_trial(string rule, string name, string? reason)
    {
        SetRule(rule);
        var request = new CreateTopicsRequest
        {
            ValidateOnly = true,
            Topics = [new() { Name = name, NumPartitions = 6, ReplicationFactor = 2, Configs = [new() { Name = "retention.ms", Value = "-1" }] }],
        };

        var trial = _cluster.Apply(_cluster.Controller.CreateTopics(request)).Topics[0];
        var result = _cluster.Create(name, 6, 2, ("retention.ms", "-1"));

        Assert.Equal((result.ErrorCode, result.ErrorMessage), (trial.ErrorCode, trial.ErrorMessage));
        Assert.Equal(reason is null ? ErrorCode.None : ErrorCode.PolicyViolation, result.ErrorCode);
        Assert.Equal(reason is null, _cluster.Image.Topics.Find(name) is not null);
        Assert.StartsWith(reason is null ? "" : $"The rule 'team' refuses this for topic {name}: {reason}", result.ErrorMessage ?? "");
    }

    [Theory]
    [InlineData("100..200", "150", "200", true)]
    [InlineData("100..200", "150", "201", false)]
    [InlineData("100..200", "10", "50", true)]
    [InlineData("100..200", "10", "010", true)]
    [InlineData("100..200", "10", "9", false)]
    [InlineData("100..200", "-1", "900", true)]
    [InlineData("100..200", "900", "-1", false)]
    [InlineData("100..200", "-1", "99", false)]
    [InlineData("100..200|500", "150", "300", false)]
    [InlineData("100..", "150", "-1", true)]
    [InlineData("a|b", "c", "b", true)]
    [InlineData("a|b", "c", "d", false)]
    [InlineData("a|b", "a", "a,b", false)]
    public void A_setting_may_only_move_towards_the_rule(string allowed, string before, string after, bool isAllowed)
    {
        _cluster.Create("Orders", configs: ("retention.ms", before));
        SetRule($"retention.ms={allowed} replicas=3.. name=[a-z]+");
        ErrorCode expected = isAllowed ? ErrorCode.None : ErrorCode.PolicyViolation;
        var whole = new AlterConfigsRequest
        {
            ValidateOnly = true,
            Resources = [new() { ResourceType = 2, ResourceName = "Orders", Configs = [new() { Name = "retention.ms", Value = after }] }],
        };

        Assert.Equal(expected, _cluster.Apply(_cluster.Controller.AlterConfigs(whole)).Responses[0].ErrorCode);
        Assert.Equal(ErrorCode.None, Set("Orders", "other", "1"));
        Assert.Equal(expected, Set("Orders", "retention.ms", after));
        Assert.Equal(isAllowed ? after : before, _cluster.Image.Configurations.OfTopic("Orders")["retention.ms"]);
    }

    [Fact]
    public void Removing_a_setting_is_judged_by_the_default()
    {
        _cluster.Create("orders", configs: ("list", "a"));
        SetRule("list=a");

        Assert.Equal(ErrorCode.PolicyViolation, Set("orders", "list", null));
    }

    [Theory]
    [InlineData(3, ErrorCode.None)]
    [InlineData(6, ErrorCode.None)]
    [InlineData(7, ErrorCode.PolicyViolation)]
    public void Partitions_are_added_up_to_the_bound(int count, ErrorCode expected)
    {
        _cluster.Create("orders", 2);
        SetRule("partitions=4..6 replicas=3..");

        var request = new CreatePartitionsRequest { Topics = [new() { Name = "orders", Count = count, Assignments = null }] };

        Assert.Equal(expected, _cluster.Apply(_cluster.Controller.CreatePartitions(request)).Results[0].ErrorCode);
    }

    [Theory]
    [InlineData(new[] { 3, 4 }, ErrorCode.None)]
    [InlineData(new[] { 1, 2, 3 }, ErrorCode.None)]
    [InlineData(new[] { 1 }, ErrorCode.PolicyViolation)]
    public void A_reassignment_may_move_or_add_replicas_that_a_rule_misses(int[] target, ErrorCode expected)
    {
        _cluster.Assign("orders", [1, 2]);
        SetRule("replicas=4..");

        var request = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [.. target] }] }] };

        Assert.Equal(expected, _cluster.Apply(_cluster.Controller.AlterPartitionReassignments(request)).Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public void A_protected_topic_is_deleted_neither_by_name_nor_by_id_nor_as_a_copy_until_the_rule_is_lifted()
    {
        Guid id = _cluster.Assign("orders", [1]);
        SetRule("protected=true");

        Assert.Equal(ErrorCode.PolicyViolation, Set("orders", MirrorSetting.Key, $"{new MirrorSetting(MirrorSetting.Backup, "x", Guid.Empty)}"));
        Assert.Equal(ErrorCode.PolicyViolation, Delete(new() { Name = "orders" }));
        Assert.Equal(ErrorCode.PolicyViolation, Delete(new() { Name = null, TopicId = id }));
        Assert.NotNull(_cluster.Image.Topics.Find(id));

        SetRule("protected=true except=orders");
        Assert.Equal(ErrorCode.None, Delete(new() { Name = "orders" }));
    }

    [Fact]
    public void A_protected_mirror_topic_cannot_pose_as_an_unfinished_restore()
    {
        _cluster.Create("orders", configs: (MirrorSetting.Key, $"{new MirrorSetting("main", "x", Guid.Empty)}"));
        SetRule("protected=true");

        Assert.Equal(ErrorCode.PolicyViolation, Set("orders", MirrorSetting.Key, $"{new MirrorSetting(MirrorSetting.Backup, "x", Guid.Empty)}"));
        Assert.Equal(ErrorCode.PolicyViolation, Delete(new() { Name = "orders" }));
        Assert.Equal(ErrorCode.None, Set("orders", MirrorSetting.Key, MirrorSetting.Ended));
    }

    [Fact]
    public void The_older_request_keeps_the_rules_that_it_does_not_name()
    {
        _cluster.Assign("orders", [1]);
        SetRule("protected=true");
        var request = new AlterConfigsRequest
        {
            Resources = [new() { ResourceType = 4, ResourceName = "", Configs = [new() { Name = "min.insync.replicas", Value = "1" }] }],
        };

        Assert.Equal(ErrorCode.None, _cluster.Apply(_cluster.Controller.AlterConfigs(request)).Responses[0].ErrorCode);
        Assert.Equal(ErrorCode.PolicyViolation, Delete(new() { Name = "orders" }));
    }

    private void SetRule(string terms) => _cluster.Configure(ConfigResource.ClusterDefault, "barnabas.topic.rule.team", terms);

    private ErrorCode Delete(DeleteTopicsRequest.DeleteTopicState topic) =>
        _cluster.Apply(_cluster.Controller.DeleteTopics(new DeleteTopicsRequest { Topics = [topic] }, 6)).Responses[0].ErrorCode;

    private ErrorCode Set(string topic, string key, string? value)
    {
        var change = new IncrementalAlterConfigsRequest.AlterableConfig { Name = key, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) };
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = topic, Configs = [change] }] };
        return _cluster.Apply(_cluster.Controller.IncrementalAlterConfigs(request)).Responses[0].ErrorCode;
    }
}
