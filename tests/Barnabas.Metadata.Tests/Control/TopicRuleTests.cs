using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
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
    [InlineData("except=@streams replicas=3..", "app-join-subscription-response-topic", null)]
    [InlineData("except=@streams replicas=3..", "app-topic", "replicas must be at least 3")]
    [InlineData("prefix=_schemas replicas=3..", "_schemas", "replicas must be at least 3")]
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

    [Theory]
    [InlineData("retention.ms=100", "retention.ms=99", false)]
    [InlineData("retention.ms=100", "retention.ms=101", true)]
    [InlineData("retention.ms=100", "retention.ms=-1", true)]
    [InlineData("retention.ms=-01", "retention.ms=100", false)]
    [InlineData("retention.bytes=-1", "retention.bytes=0", false)]
    [InlineData("retention.ms=100", "cleanup.policy=compact", false)]
    [InlineData("retention.ms=100", "segment.ms=1", true)]
    [InlineData("retention.ms=100", "delete.retention.ms=1", true)]
    [InlineData("cleanup.policy=compact retention.ms=100", "cleanup.policy=delete", false)]
    [InlineData("cleanup.policy=compact retention.ms=100", "cleanup.policy=compact,delete", false)]
    [InlineData("cleanup.policy=compact retention.ms=100", "retention.ms=1", true)]
    [InlineData("cleanup.policy=compact retention.ms=-1", "cleanup.policy=delete", true)]
    [InlineData("cleanup.policy=compact,delete retention.ms=100", "cleanup.policy=compact", true)]
    [InlineData("cleanup.policy=compact min.compaction.lag.ms=100", "min.compaction.lag.ms=0", false)]
    [InlineData("cleanup.policy=compact delete.retention.ms=100", "delete.retention.ms=0", false)]
    [InlineData("cleanup.policy=compact", "max.compaction.lag.ms=100", true)]
    public void A_protected_topic_may_not_keep_less(string settings, string change, bool isAllowed)
    {
        _cluster.Create("orders", configs: [.. TopicRule.TermsOf(settings).Select(static term => (term.Key, (string?)term.Value))]);
        SetRule("protected=true");
        var (key, value) = TopicRule.TermsOf(change).Single();

        Assert.Equal(isAllowed ? ErrorCode.None : ErrorCode.PolicyViolation, Set("orders", key, value));
    }

    [Fact]
    public void The_older_request_cannot_end_the_compaction_of_a_protected_topic()
    {
        _cluster.Create("prices", configs: [("cleanup.policy", "compact"), ("retention.ms", "100")]);
        SetRule("protected=true");
        var request = new AlterConfigsRequest
        {
            Resources = [new() { ResourceType = 2, ResourceName = "prices", Configs = [new() { Name = "retention.ms", Value = "100" }] }],
        };

        Assert.Contains("keeps less", _cluster.Apply(_cluster.Controller.AlterConfigs(request)).Responses[0].ErrorMessage);
    }

    [Fact]
    public void The_controller_removes_each_exemption_at_its_end()
    {
        _cluster.Assign("orders", [1]);
        SetRule("protected=true exempt=ord*@1970-01-01T01:00:00Z|other@1970-01-01T02:00:00Z");
        Assert.False(_cluster.Apply(_cluster.Controller.EndExemptions(_cluster.Context)));
        Assert.Equal(ErrorCode.None, Set("orders", "retention.ms", "100"));

        _cluster.NowMs = 3_600_000;
        Assert.True(_cluster.Apply(_cluster.Controller.EndExemptions(_cluster.Context)));

        Assert.Equal("protected=true exempt=other@1970-01-01T02:00:00Z", TopicRules.Of(_cluster.Image).All[0].Text);
        Assert.Equal(ErrorCode.PolicyViolation, Set("orders", "retention.ms", "99"));
    }

    [Theory]
    [InlineData("app-counts-repartition", true)]
    [InlineData("app-join-subscription-registration-topic", true)]
    [InlineData("app-join-subscription-response-topic", true)]
    [InlineData("app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", true)]
    [InlineData("app-counts-changelog", false)]
    [InlineData("app-topic", false)]
    public void Streams_may_delete_only_from_its_repartition_topics(string name, bool isAllowed)
    {
        _cluster.Create(name);
        SetRule("protected=true");

        var shape = TopicShape.Of(_cluster.Image, _cluster.Image.Topics.Find(name)!);

        Assert.Equal(isAllowed, !TopicRules.Of(_cluster.Image).CheckRecordDeletion(shape).IsFailure);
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
