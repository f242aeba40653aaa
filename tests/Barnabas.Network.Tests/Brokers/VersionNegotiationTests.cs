using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Network.Tests.Brokers;

public sealed class VersionNegotiationTests : IAsyncDisposable
{
    private readonly LinkBench _bench = new();

    private IEnumerable<int> AskedVersions => _bench.Cluster.Requests.Where(request => request.Key == ApiKey.ApiVersions).Select(request => (int)request.Version);

    public ValueTask DisposeAsync() => _bench.DisposeAsync();

    [Fact]
    public async Task Broker_that_refuses_our_version_is_asked_in_its_own()
    {
        _bench.Broker.Support(ApiKey.ApiVersions, 0, 2);
        await _bench.AskAsync();
        Assert.Equal([5, 2], AskedVersions);
    }

    [Fact]
    public async Task Broker_that_refuses_our_version_and_says_no_more_is_asked_in_version_0()
    {
        _bench.Cluster.Next(ApiKey.ApiVersions, FakeReply.Answer(new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion }, version: 0));
        await _bench.AskAsync();
        Assert.Equal([5, 0], AskedVersions);
    }

    [Fact]
    public async Task Broker_that_refuses_every_version_is_tried_again_after_a_pause()
    {
        _bench.Cluster.Next(ApiKey.ApiVersions, FakeReply.Answer(new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion }, version: 0));
        _bench.Cluster.Next(ApiKey.ApiVersions, FakeReply.Answer(new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion }, version: 0));
        await Assert.ThrowsAsync<BrokerLinkException>(() => _bench.AskAsync());
        await _bench.AskUntilAnsweredAsync();
        Assert.Equal([5, 0, 5], AskedVersions);
    }

    [Fact]
    public async Task Link_names_our_software_and_its_owner()
    {
        await _bench.AskAsync();
        var request = Assert.Single(_bench.Cluster.Received<ApiVersionsRequest>());
        Assert.Equal("barnabas-dotnet", request.ClientSoftwareName);
        Assert.Matches(@"^\d+\.\d+\.\d+$", request.ClientSoftwareVersion);
        Assert.All(_bench.Cluster.Requests, asked => Assert.Equal("test", asked.ClientId));
    }

    [Fact]
    public async Task Api_that_the_broker_does_not_have_is_unsupported()
    {
        _bench.Broker.Withdraw(ApiKey.DescribeCluster);
        await UnsupportedAsync(new DescribeClusterRequest(), "DescribeCluster");
    }

    [Fact]
    public async Task Version_that_is_too_new_for_us_is_unsupported()
    {
        _bench.Broker.Support(ApiKey.DescribeCluster, 40, 41);
        await UnsupportedAsync(new DescribeClusterRequest(), "40 to 41");
    }

    [Fact]
    public async Task Request_that_an_old_version_cannot_express_is_unsupported()
    {
        _bench.Broker.Support(ApiKey.DescribeCluster, 0, 0);
        await UnsupportedAsync(new DescribeClusterRequest { IncludeFencedBrokers = true }, "only up to version 0");
    }

    private async Task UnsupportedAsync(DescribeClusterRequest request, string reason)
    {
        var error = await Assert.ThrowsAsync<BrokerLinkException>(() => _bench.AskAsync(request));
        Assert.Equal(ErrorCode.UnsupportedVersion, error.Code);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }
}
