using System.Diagnostics;
using System.Net;
using System.Reflection;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Changes;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Security;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Authorization;

public sealed class AuthorizerTests
{
    private readonly LogLines _audit = new() { Lowest = LogLevel.Information };
    private readonly Random _random = new(17);
    private MetadataImage? _image = MetadataImage.Empty;

    [Fact]
    public void Random_ACLs_are_judged_as_by_reading_all_of_them()
    {
        var (closed, open) = (Request("a"), Request("a", settings: ("allow.everyone.if.no.acl.found", "true")));
        List<AccessControlEntryRecord> acls = [];
        for (int step = 0; step < 3000; step++)
        {
            if (_random.Next(30) < acls.Count)
            {
                var removed = Pick([.. acls]);
                acls.Remove(removed);
                Apply([new RemoveAccessControlEntryRecord { Id = removed.Id }]);
            }
            else
            {
                acls.Add(Entry(step % 50 == 0 ? "*" : Name(), Pick("a", "b", "*"), Pick(Acl.Literal, Acl.Prefixed), Pick(Acl.Allow, Acl.Allow, Acl.Deny)));
                Apply([acls[^1]]);
            }

            string name = Name();
            var applying = acls.FindAll(
                acl => acl.PatternType == Acl.Prefixed ? name.StartsWith(acl.ResourceName, StringComparison.Ordinal) : acl.ResourceName is "*" || acl.ResourceName == name);
            var own = applying.FindAll(static acl => acl.Principal != "User:b");
            bool isAllowed = own.Count > 0 && own.TrueForAll(static acl => acl.PermissionType == Acl.Allow);
            Assert.Equal((isAllowed, isAllowed || applying.Count == 0), (closed.Has(Right.WriteTopic, name), open.Has(Right.WriteTopic, name)));
            Assert.Equal(applying.ToHashSet(), _image!.Acls.Index.ApplyingTo(name).ToHashSet());
        }

        Apply(acls.Select(static acl => new RemoveAccessControlEntryRecord { Id = acl.Id }));
        Assert.All((string[])["x", "y", "*"], name => Assert.Null(_image!.Acls.Index.Of(ResourceType.Topic).Towards(name)));

        string Name() => new(_random.GetItems<char>("xy", _random.Next(1, 6)));
    }

    [Theory]
    [InlineData("10.2.0.1", true)]
    [InlineData("::ffff:10.2.0.1", true)]
    [InlineData("10.1.0.1", false)]
    [InlineData("11.0.0.1", false)]
    [InlineData("2001:db8::1", true)]
    [InlineData("2001:db9::1", false)]
    public void Ranges_of_hosts_allow_and_deny_from_metadata_version_32_on(string address, bool isAllowed)
    {
        Apply([new FeatureLevelRecord { Name = "metadata.version", FeatureLevel = 31 }]);
        Apply([Entry("t", "a", host: "10.0.0.0/8"), Entry("t", "a", host: "2001:db8::/32"), Entry("t", "*", permission: Acl.Deny, host: "10.1.0.0/16")]);
        var request = Request("a", address);
        object? before = request.Authorizer!.AclsVersion;
        Assert.False(request.Has(Right.WriteTopic, "t") || request.Authorizer.AllowsWritingSomeTopic(request));

        Apply([new FeatureLevelRecord { Name = "metadata.version", FeatureLevel = 32 }]);
        Assert.Equal((isAllowed, isAllowed), (request.Has(Right.WriteTopic, "t"), request.Authorizer.AllowsWritingSomeTopic(request)));

        // Fetch sessions remember their permissions for as long as this stays the same.
        Assert.NotSame(before, request.Authorizer.AclsVersion);
    }

    [Fact]
    [Slow]
    public void A_check_among_100000_ACLs_allocates_nothing()
    {
        const int Count = 100_000;
        string[] topics = [.. Enumerable.Range(0, Count).Select(static i => $"team-{i % 1000}.events.{i}.v1")];
        Apply(topics.Select((topic, i) => i % 2 == 0 ? Entry(topic, $"team-{i % 1000}") : Entry(topic[..^2], $"team-{i % 1000}", Acl.Prefixed)));
        var request = Request("team-7");
        Assert.Equal(100, topics.Count(topic => request.Has(Right.WriteTopic, topic)));

        long began = Stopwatch.GetTimestamp();
        long before = GC.GetAllocatedBytesForCurrentThread();
        foreach (string topic in topics)
        {
            request.Has(Right.WriteTopic, topic);
        }

        Assert.Equal(0, (GC.GetAllocatedBytesForCurrentThread() - before) / Count);
        TestContext.Current.TestOutputHelper!.WriteLine($"{Stopwatch.GetElapsedTime(began).TotalMicroseconds / Count:0.0} µs a check");
    }

    [Theory]
    [InlineData("::1", "0:0:0:0:0:0:0:1")]
    [InlineData("2001:DB8::0A:1", "2001:db8:0:0:0:0:a:1")]
    [InlineData("::ffff:10.0.0.7", "10.0.0.7")]
    public void Hosts_are_spelt_as_by_Java(string address, string host)
    {
        Apply([Entry("orders", "a"), Entry("orders", "a", permission: Acl.Deny, host: host)]);
        Assert.False(Request("a", address).May(Right.WriteTopic, "orders"));
        Assert.True(Request("a", "10.0.0.8").May(Right.WriteTopic, "orders"));
    }

    [Fact]
    public void A_refusal_is_one_line_of_the_audit_log_and_a_probe_none()
    {
        Apply([Entry("or", "a", Acl.Prefixed, Acl.Deny), Entry("bills", "a")]);
        var request = Request("a");
        request.May(Right.WriteTopic, "bills");
        request.Has(Right.WriteTopic, "orders");
        request.May(Right.WriteTopic, "orders");
        request.May(Right.DescribeTopicConfigs, "two\nlines");
        Assert.Equal(
            [
                "Principal = User:a is Denied operation = WRITE from host = 127.0.0.1 on resource = Topic:LITERAL:orders for request = Produce with resourceRefCount = 1 "
                    + "based on rule MatchingAcl(acl=StandardAcl[resourceType=TOPIC, resourceName=or, patternType=PREFIXED, principal=User:a, host=*, operation=WRITE, "
                    + "permissionType=DENY])",
                "Principal = User:a is Denied operation = DESCRIBE_CONFIGS from host = 127.0.0.1 on resource = Topic:LITERAL:two\\u000alines for request = Produce with "
                    + "resourceRefCount = 1 based on rule DefaultDeny",
            ],
            _audit.Texts);
    }

    [Fact]
    public void One_request_logs_at_most_100_refusals()
    {
        Assert.Equal(500, Request("a").TakeRefused([.. Enumerable.Range(0, 500)], Right.ReadTopic, static i => $"t{i}").Count);
        Assert.Equal(100, _audit.Texts.Count);
    }

    [Fact]
    public void Before_the_ACLs_are_loaded_only_super_users_on_early_listeners_are_served()
    {
        _image = null;
        (string, string)[] settings = [("super.users", "User:CN=a,O=b; User:c"), ("allow.everyone.if.no.acl.found", "true"), ("early.start.listeners", "PLAINTEXT")];
        Assert.True(Request("CN=a,O=b", settings: settings).May(Right.ClusterAction));
        Assert.Throws<ConnectionRefusedException>(() => Request("c", settings: settings[..2]).May(Right.ClusterAction));
        Assert.Throws<ConnectionRefusedException>(() => Request("d", settings: settings).May(Right.ClusterAction));
        Assert.Contains("it must be in super.users", _audit.Texts[^1]);
    }

    [Fact]
    public void A_no_break_space_in_a_setting_is_not_trimmed()
    {
        (string, string)[] settings = [("super.users", " User:a\u00A0;User:b\u00A0"), ("allow.everyone.if.no.acl.found", "true\u00A0")];
        Assert.True(Request("a\u00A0", settings: settings).May(Right.ClusterAction));
        Assert.False(Request("a", settings: settings).May(Right.ClusterAction));
        Assert.False(Request("b", settings: settings).May(Right.ClusterAction));
    }

    [Theory]
    [InlineData("super.users", "User:a, User:b", "semicolons")]
    [InlineData("super.users", "admin", "its type")]
    [InlineData("super.users", "User:CN=a, O=b", "Write User:CN=a,O=b")]
    [InlineData("early.start.listeners", "OTHER", "not in listeners")]
    [InlineData("principal.builder.class", "org.example.Names", "Remove the key")]
    [InlineData("listener.name.plaintext.principal.builder.class", "org.example.Names", "Remove the key")]
    public void A_mistake_names_key_and_remedy(string key, string value, string remedy)
    {
        string message = Assert.ThrowsAny<Exception>(() => Request("a", settings: (key, value))).Message;
        Assert.Contains(key, message);
        Assert.Contains(remedy, message);
    }

    [Fact]
    public async Task A_handler_that_declares_no_right_serves_only_super_users()
    {
        await Assert.ThrowsAsync<ConnectionRefusedException>(async () =>
            await new ForgetfulHandler().HandleAsync(Request("a", settings: ("allow.everyone.if.no.acl.found", "true")), default));
        Assert.NotNull(await new ForgetfulHandler().HandleAsync(Request("a", settings: ("super.users", "User:a")), default));
    }

    [Fact]
    public void Every_handler_declares_its_rights() => Assert.Empty(
        from type in typeof(IApiHandler).Assembly.GetTypes()
        where type is { IsAbstract: false } && type.IsAssignableTo(typeof(IApiHandler))
        // These wrap other handlers. The last one checks the rights for its queries itself.
        where type.DeclaringType != typeof(ChangeLog)
        where type != typeof(GuardedHandler) && type != typeof(TaggedQueryHandler)
        let method = type.GetMethod("Authorize", BindingFlags.Instance | BindingFlags.NonPublic)
        where method is null || method.DeclaringType == method.GetBaseDefinition().DeclaringType
        select type.Name);

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private AccessControlEntryRecord Entry(string topic, string user, sbyte pattern = Acl.Literal, sbyte permission = Acl.Allow, string host = "*") =>
        new AclBinding(ResourceType.Topic, topic, pattern, $"User:{user}", host, Acl.Write, permission).ToRecord(KafkaUuid.Create(_random));

    private void Apply(IEnumerable<IMetadataRecord> records) => _image = _image!.After([.. records.Select(static record => new VersionedRecord(record, 0))]);

    private RequestContext Request(string user, string address = "127.0.0.1", params (string, string)[] settings)
    {
        var configuration = BrokerConfiguration.Parse(settings.Concat([("node.id", "1"), ("authorizer.class.name", AuthorizerSettings.StandardAuthorizer)]).ToDictionary());
        var client = new ClientConnection("PLAINTEXT", new IPEndPoint(IPAddress.Parse(address), 1)) { Principal = KafkaPrincipal.User(user) };
        var audit = LoggerLevels.Of(_audit).CreateLogger(AuditLog.Name);
        return new(ApiKey.Produce, 0, 1, "test", client, origin: null, HandlerCalls.Threads) { Authorizer = new Authorizer(AuthorizerSettings.Of(configuration)!, () => _image, audit) };
    }

    private sealed class ForgetfulHandler : ApiHandler<ListGroupsRequest, ListGroupsResponse>
    {
        protected override ValueTask<ListGroupsResponse?> AnswerAsync(RequestContext context, ListGroupsRequest request) => new(new ListGroupsResponse());
    }
}
