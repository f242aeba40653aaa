using Barnabas.Broker.Authorization;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Authorization;

public sealed class GuardedBrokerTests
{
    [Fact]
    public async Task An_ACL_for_one_user_shuts_the_others_out_until_it_is_deleted_also_after_a_restart()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("authorizer.class.name", AuthorizerSettings.StandardAuthorizer), ("allow.everyone.if.no.acl.found", "true"));
        await broker.CreateTopicAsync("orders");
        await broker.ProduceAsync("orders", "before");
        CreateAclsRequest.AclCreation acl = new() { ResourceType = 2, ResourceName = "orders", Principal = "User:alice", Host = "*", Operation = 3, PermissionType = 3 };
        await broker.CallAsync(new CreateAclsRequest { Creations = [acl] }, 0);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await broker.ProduceAsync("orders", "refused")).ErrorCode);

        await broker.RestartAsync();
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await broker.ProduceAsync("orders", "refused")).ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await broker.CallAsync(EmbeddedBroker.FetchRequestOf("orders", 0), 0)).Responses[0].Partitions[0].ErrorCode);

        DeleteAclsRequest.DeleteAclsFilter all = new() { ResourceTypeFilter = 1, ResourceNameFilter = null, PrincipalFilter = null, HostFilter = null, Operation = 1, PermissionType = 1 };
        await broker.CallAsync(new DeleteAclsRequest { Filters = [all] }, 0);
        await broker.ProduceAsync("orders", "after");
        Assert.Equal(["before", "after"], await broker.ReadAsync("orders", 0));
    }
}
