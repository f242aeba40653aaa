using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Each test begins with three upgraded brokers, and the <c>min.insync.replicas=1</c> that other software has stored.</summary>
public sealed class StoredMinimumTests
{
    private readonly TestController _cluster = new(brokers: 0);
    private readonly Guid _orders;

    public StoredMinimumTests()
    {
        StoreLikeOtherSoftware();
        foreach (int id in (int[])[1, 2, 3])
        {
            _cluster.WithDefaultMinInSync.Add(id);
            _cluster.Start(id);
        }

        _orders = _cluster.Assign("orders", [1, 2, 3]);
    }

    [Fact]
    public void It_is_removed_only_once()
    {
        Assert.Null(AfterReview(voters: 1));

        StoreLikeOtherSoftware();

        Assert.Equal("1", AfterReview(voters: 1));
    }

    [Fact]
    public void Value_that_a_user_sets_stays()
    {
        _cluster.RequireInSync(ConfigResource.ClusterDefault, 1);

        Assert.Equal("1", AfterReview(voters: 1));
    }

    [Fact]
    public void Value_from_before_the_eligible_replicas_stays()
    {
        SetElr(0);
        Assert.Equal("1", AfterReview(voters: 1));

        SetElr(1);
        Assert.True(_cluster.Image.Features.IsElrEnabled);
        Assert.Equal("1", AfterReview(voters: 1));

        void SetElr(short level) => _cluster.Apply(_cluster.Controller.UpdateFeatures(
            new UpdateFeaturesRequest
            {
                FeatureUpdates = [new() { Feature = FeatureName.EligibleLeaderReplicasVersion, MaxVersionLevel = level, AllowDowngrade = level == 0 }],
            },
            version: 0));
    }

    [Fact]
    public void It_stays_while_a_broker_runs_other_software()
    {
        _cluster.Start(4);
        Assert.Equal("1", AfterReview(voters: 1));

        _cluster.Apply(_cluster.Controller.UnregisterBroker(new UnregisterBrokerRequest { BrokerId = 4 }));
        Assert.Null(AfterReview(voters: 1));
    }

    [Fact]
    public void It_stays_while_a_voter_runs_other_software_or_has_it_in_its_file()
    {
        Assert.False(StoredMinimum.IsDue(_cluster.Image, _cluster.Controller.Options with { MinInSyncReplicas = 1 }, static () => [1]));
        Assert.Equal("1", AfterReview(1, 7));

        Register(7);
        Register(8);
        Assert.Equal("1", AfterReview(1, 7));

        Register(7, new ControllerRegistrationRequest.Feature { Name = DefaultReplicas.MinInSyncFeature, MaxSupportedVersion = 1 });
        Assert.Null(AfterReview(1, 7));

        void Register(int id, params ControllerRegistrationRequest.Feature[] features) =>
            _cluster.Apply(_cluster.Controller.RegisterController(new ControllerRegistrationRequest { ControllerId = id, Features = [.. features] }));
    }

    [Fact]
    public void It_stays_while_writes_would_stop_and_no_replica_that_missed_them_becomes_eligible()
    {
        _cluster.ReportIsr(_orders, 1);
        Assert.Equal("1", AfterReview(voters: 1));

        _cluster.ReportIsr(_orders, 1, 2);
        Assert.Null(AfterReview(voters: 1));

        _cluster.ReportIsr(_orders, 1);
        Assert.Equal([2], _cluster.Image.Topics.Partition(_orders, 0)!.EligibleLeaderReplicas.ToArray());
    }

    private string? AfterReview(params int[] voters)
    {
        _cluster.Apply(_cluster.Controller.RemoveStoredMinimumWhenDue(() => voters));
        return _cluster.Image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(DefaultReplicas.MinInSyncKey);
    }

    private void StoreLikeOtherSoftware()
    {
        var record = new ConfigRecord { ResourceType = (sbyte)ConfigResourceType.Broker, Name = DefaultReplicas.MinInSyncKey, Value = "1" };
        _cluster.Apply(ControllerResults.Of([new VersionedRecord(record, 0)], true));
    }
}
