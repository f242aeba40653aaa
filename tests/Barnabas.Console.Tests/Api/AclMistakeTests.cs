using System.Net;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Access;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class AclMistakeTests(Shop shop)
{
    [Theory]
    [InlineData(AclResourceType.Topic, "orders*", "User:bob", "start with orders, choose \"Starts with\"")]
    [InlineData(AclResourceType.Topic, "*.orders", "User:bob", "* is only a character")]
    [InlineData(AclResourceType.Group, "billing-*", "User:bob", "start with billing-")]
    [InlineData(AclResourceType.TransactionalId, "tx*1", "User:bob", "* is only a character")]
    [InlineData(AclResourceType.Topic, "orders,stock", "User:bob", "','")]
    [InlineData(AclResourceType.Topic, "orders.?", "User:bob", "'?'")]
    [InlineData(AclResourceType.Group, "billing\u00a0", "User:bob", "U+00A0")]
    [InlineData(AclResourceType.Topic, "orders", "User:\ufeffbob", "U+FEFF")]
    [InlineData(AclResourceType.Topic, "orders", "User: bob", "U+0020")]
    [InlineData(AclResourceType.Topic, "orders", "Group:devs", "Group:devs is not a user")]
    [InlineData(AclResourceType.Topic, "orders", "user:bob", "user:bob is not a user")]
    [InlineData(AclResourceType.Topic, "orders", "User:dev-*", "* is only a character")]
    [InlineData(AclResourceType.Topic, "orders", "User:", "missing")]
    [InlineData(AclResourceType.Topic, "orders", "User:User:bob", "twice")]
    [InlineData(AclResourceType.Topic, "orders", "User:alice,bob", "list")]
    [InlineData(AclResourceType.User, "alice", "User:bob", "Write User:alice")]
    public async Task An_acl_that_would_do_nothing_is_refused_also_among_good_ones(AclResourceType type, string name, string principal, string words)
    {
        var good = new { resourceType = "Topic", resourceName = "orders", principal = "User:bob", operation = "Describe" };
        var bad = good with { resourceType = $"{type}", resourceName = name, principal = principal };
        Assert.Contains(words, (string?)(await shop.Site.CallAsync("POST acls", new[] { good, bad }, HttpStatusCode.BadRequest))["error"]);
    }

    [Theory]
    [InlineData(AclResourceType.Topic, "*", "User:*")]
    [InlineData(AclResourceType.Topic, "shop.page_views-2", "User:CN=Jörg Müller,O=Shop")]
    [InlineData(AclResourceType.Topic, ":.prod:shop/address.proto", "User:Group:devs")]
    [InlineData(AclResourceType.Group, "billing (old), 2", "User:bob")]
    [InlineData(AclResourceType.User, "User:alice", "User:bob")]
    public void An_acl_that_can_apply_is_no_mistake(AclResourceType type, string name, string principal) =>
        Assert.Null(new AclMistakes("").Find(new(type, name, principal, AclOperation.Describe), matchesRanges: false));

    [Theory]
    [InlineData("*", null, "<default>")]
    [InlineData(null, "app-*", "<default>")]
    [InlineData("User:bob", null, "without User:")]
    public async Task A_quota_that_would_do_nothing_is_refused(string? user, string? clientId, string words)
    {
        var refusal = await shop.Site.CallAsync("PUT quotas", new { key = "producer_byte_rate", value = 1, user, clientId }, HttpStatusCode.BadRequest);
        Assert.Contains(words, (string?)refusal["error"]);
    }

    [Theory]
    [InlineData("10.0.0.0/8", true, false)]
    [InlineData("10.0.0.0/8", false, true)]
    [InlineData("10.0.0.0/33", true, true)]
    public void A_range_must_be_valid_and_applied_by_the_cluster(string host, bool matchesRanges, bool isMistake) =>
        Assert.Equal(isMistake, new AclMistakes("").Find(new(AclResourceType.Topic, "t", "User:a", AclOperation.Read) { Host = host }, matchesRanges) is not null);
}
