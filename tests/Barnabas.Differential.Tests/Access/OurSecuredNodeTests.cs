using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

public sealed class OurSecuredNodeTests(SecuredFixture fixture) : SecuredNodeChecks(fixture), IClassFixture<SecuredFixture>
{
    /// <summary>Apache Kafka's sessions have no owner.</summary>
    [Fact]
    public async Task A_fetch_session_is_neither_continued_nor_closed_by_another_user()
    {
        SecuredNode node = await StartAsync();
        var (owner, other) = (node.Admin, await node.AsAsync(Account.Allowed));
        int id = (await owner.PrepareAsync(new FetchRequest { SessionEpoch = 0, Topics = [new() { Topic = Known.Topic, Partitions = [new()] }] }, 12)).SessionId;

        var next = new FetchRequest { SessionId = id, SessionEpoch = 1 };
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, (await other.PrepareAsync(next, 12)).ErrorCode);
        await other.PrepareAsync(new FetchRequest { SessionId = id, SessionEpoch = -1 }, 12);
        Assert.Equal(ErrorCode.None, (await owner.PrepareAsync(next, 12)).ErrorCode);
    }
}
