using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Clusters;

/// <summary>What a client tells its callers when a broker fails, and how it recovers.</summary>
[Collection<OnManualClock>]
public sealed class ClusterFailureTests : IAsyncDisposable
{
    private readonly ClientBench _bench = new();

    public ValueTask DisposeAsync() => _bench.DisposeAsync();

    [Fact]
    public async Task Broker_that_is_down_is_a_retriable_error_and_found_again_when_it_is_back()
    {
        _bench.Options = _bench.Options with { MetadataRecoveryStrategy = MetadataRecoveryStrategy.None };
        var client = await _bench.NewConnectedClientAsync();
        await _bench.Cluster.Broker(1).StopAsync();
        var error = await Assert.ThrowsAsync<KafkaException>(() => _bench.AskAsync(client));
        Assert.Equal((ErrorCode.NetworkException, true), (error.Code, error.IsRetriable));

        _bench.Cluster.Broker(1).Start();
        await _bench.Time.RunAsync(client.RefreshAsync(ClientBench.Token));
        await _bench.AskAsync(client);
    }

    [Fact]
    public async Task Address_that_leads_to_another_broker_sends_the_client_back_to_the_bootstrap_addresses()
    {
        var client = await _bench.NewConnectedClientAsync();
        _bench.Cluster.Next(ApiKey.ApiVersions, FakeReply.Answer(new ApiVersionsResponse { ErrorCode = ErrorCode.RebootstrapRequired }));
        var error = await Assert.ThrowsAsync<KafkaException>(() => _bench.AskAsync(client));
        Assert.True(error.IsRetriable);
        Assert.Contains("is not broker 1 of cluster", error.Message);
        Assert.Equal(
            [(null, -1), (_bench.Cluster.ClusterId, 1)],
            _bench.Cluster.Received<ApiVersionsRequest>().Select(static asked => (asked.ClusterId, asked.NodeId)));

        // No caller has asked for metadata, and the bootstrap connection is the only one.
        await _bench.Time.RunAsync(_bench.Cluster.AskedAsync(ApiKey.Metadata, 2));
    }

    [Theory]
    [InlineData(false, MetadataRecoveryStrategy.Rebootstrap)]
    [InlineData(true, MetadataRecoveryStrategy.None)]
    public async Task Cluster_is_not_named_without_the_check_or_a_way_to_recover(bool checks, MetadataRecoveryStrategy strategy)
    {
        _bench.Options = _bench.Options with { MetadataClusterCheckEnable = checks, MetadataRecoveryStrategy = strategy };
        await _bench.AskAsync(await _bench.NewConnectedClientAsync());
        Assert.Equal([null, null], _bench.Cluster.Received<ApiVersionsRequest>().Select(static asked => asked.ClusterId));
    }

    [Fact]
    public async Task Connection_that_is_lost_is_replaced_again_and_again()
    {
        var client = await _bench.NewConnectedClientAsync();
        for (int i = 0; i < 20; i++)
        {
            await _bench.Cluster.Broker(1).DropConnectionsAsync();
            await _bench.Time.RunAsync(client.RefreshAsync(ClientBench.Token));
        }
    }

    [Fact]
    public async Task Lost_connection_to_the_only_broker_is_not_logged_as_a_silence()
    {
        using var log = new LogLines();
        _bench.Options = _bench.Options with { Logging = log, ReconnectBackoffMs = 1000 };
        var client = await _bench.NewConnectedClientAsync();
        _bench.Cluster.Next(ApiKey.Metadata, FakeReply.Drop);

        await _bench.Time.RunAsync(client.RefreshAsync(ClientBench.Token));

        Assert.Contains("Starting again from the bootstrap addresses, because the last connection to each known broker has failed", log.Texts);
        Assert.DoesNotContain("has answered for", log.ToString());
    }

    [Fact]
    public async Task Broker_that_drops_after_the_negotiation_is_tried_again_and_again()
    {
        var client = await _bench.NewConnectedClientAsync();
        for (int i = 0; i < 20; i++)
        {
            _bench.Cluster.Next(ApiKey.Metadata, FakeReply.Drop);
        }

        await _bench.Time.RunAsync(client.RefreshAsync(ClientBench.Token));
        Assert.Equal(22, _bench.Cluster.Count(ApiKey.Metadata));
    }

    [Fact]
    public async Task Request_that_times_out_closes_the_idle_connections_so_that_a_dead_path_costs_one_timeout()
    {
        var client = await _bench.NewConnectedClientAsync();
        await _bench.AskAsync(client);
        await AskCoordinatorAsync();
        int[] before = [.. _bench.Cluster.Requests.Select(static request => request.Connection)];
        _bench.Cluster.Next(ApiKey.DescribeCluster, FakeReply.Never);
        Task lost = _bench.AskAsync(client);
        await _bench.Cluster.AskedAsync(ApiKey.DescribeCluster, 3);

        _bench.Time.AdvanceMs(_bench.Options.RequestTimeoutMs + 10);
        await Assert.ThrowsAsync<KafkaException>(() => lost);
        int asked = _bench.Cluster.Requests.Count;
        await _bench.Time.RunAsync(client.RefreshAsync(ClientBench.Token));
        await AskCoordinatorAsync();

        Assert.DoesNotContain(_bench.Cluster.Requests.Skip(asked), request => before.Contains(request.Connection));

        async Task AskCoordinatorAsync() => (await client.AskAsync(
            1, ApiKey.DescribeCluster, static _ => new DescribeClusterRequest(), ClientBench.Token, isCoordination: true)).Dispose();
    }

    [Fact]
    public async Task Api_that_the_broker_does_not_have_is_unsupported()
    {
        _bench.Cluster.Broker(1).Withdraw(ApiKey.DescribeCluster);
        var client = await _bench.NewConnectedClientAsync();
        var error = await Assert.ThrowsAsync<KafkaException>(() => _bench.AskAsync(client));
        Assert.Equal(ErrorCode.UnsupportedVersion, error.Code);

        var versions = await client.VersionsAsync(1, ClientBench.Token);
        Assert.Null(versions.Find(ApiKey.DescribeCluster));
        Assert.Equal(ErrorCode.UnsupportedVersion, Assert.Throws<KafkaException>(() => versions.Choose(ApiKey.DescribeCluster)).Code);
    }

    [Fact]
    public async Task Answer_that_cannot_be_read_is_an_error_of_the_client()
    {
        var client = await _bench.NewConnectedClientAsync();
        _bench.Cluster.Next(ApiKey.DescribeCluster, FakeReply.Answer(new MetadataResponse(), version: 1));
        Assert.Equal(ErrorCode.UnknownServerError, (await Assert.ThrowsAsync<KafkaException>(() => _bench.AskAsync(client))).Code);
        await _bench.AskAsync(client);
    }
}
