using System.Net;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Records;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class RedriveApiTests
{
    private const string DeadLetters = "orders.billing.dead-letter", Target = "orders.billing.redrive";
    private const string Preview = $"POST redrive/preview?topic={DeadLetters}", Run = $"POST redrive?topic={DeadLetters}";

    [Fact]
    public async Task Redrive_has_the_rights_of_the_user_and_copies_only_what_the_preview_showed()
    {
        var alice = new TestUser("alice").Reads(DeadLetters).Reads("payroll").Writes(Target).May(AclOperation.Write, AclResourceType.TransactionalId, "*");
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslSsl, Users = [alice, new("bob")] });
        await site.FillAsync(DeadLetters, 2, 10_003, Shop.Order);
        await site.Cluster.CreateTopicAsync(Target);
        await site.Cluster.CreateTopicAsync("payroll");
        await site.CallAsync(Preview, new { }, HttpStatusCode.Unauthorized);
        await site.CallAsync("POST session", new { user = "bob", password = "bob-secret" });
        await site.CallAsync(Preview, new { }, HttpStatusCode.Forbidden);
        await site.CallAsync("POST session", new { user = alice.Name, password = alice.Password });

        var preview = await site.CallAsync(Preview, new { });

        Assert.Equal((Target, 10_000, true), ((string?)preview["target"], (int)preview["records"]!, (bool)preview["isCut"]!));
        await site.CallAsync(Run, new { target = "payroll", ends = preview["ends"] }, HttpStatusCode.Forbidden);
        await site.CallAsync(Run, new { ends = preview["ends"] }, HttpStatusCode.BadRequest);
        Assert.Equal(10_000, (int)(await site.CallAsync(Run, new { target = Target, ends = preview["ends"] }))["records"]!);
        Assert.Equal(0, (int)(await site.CallAsync(Run, new { target = Target, ends = preview["ends"] }))["records"]!);
        Assert.Equal(3, (int)(await site.CallAsync(Preview, new { }))["records"]!);
    }

    [Fact]
    public async Task Batch_that_is_too_large_for_the_node_is_refused()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync(DeadLetters);
        await using var producer = site.Cluster.CreateProducer<string?, byte[]>(
            new() { CompressionType = CompressionCodec.Zstd, MaxRequestSize = 64 << 20, BufferMemory = 64 << 20 });
        await producer.SendAsync(new(DeadLetters, null, new byte[33 << 20]));

        Assert.Contains(DeadLetters, (string?)(await site.CallAsync(Preview, new { }, HttpStatusCode.BadRequest))["error"]);
    }
}
