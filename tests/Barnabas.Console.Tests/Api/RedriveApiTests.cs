using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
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
    public async Task Chosen_and_resent_dead_letters_are_sent_once_unless_they_are_asked_for_again()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 2, 10, Shop.Order);
        await site.Cluster.CreateTopicAsync(Target);
        object Resent(bool again) => new { value = "fixed"u8.ToArray(), deadLetter = new { topic = DeadLetters, partition = 1, offset = 3, again } };
        var selection = new { records = new[] { new { partition = 0, offset = 2 } } };

        await site.CallAsync($"POST records?topic={Target}", Resent(again: false));
        await site.CallAsync($"POST records?topic={Target}", Resent(again: false), HttpStatusCode.Conflict);
        Assert.Equal(1, await RedriveAsync(selection));
        Assert.Equal(0, await RedriveAsync(selection));
        Assert.Equal(2, await RedriveAsync(new { search = new { filter = ".id>=4", partition = 0 } }));
        Assert.Equal("[[2,5]] [[3,4]]", string.Join(' ', (await site.CallAsync($"GET redrive?topic={DeadLetters}")).AsArray()
            .Select(static partition => partition!["ranges"]!.ToJsonString())));
        await site.UntilAsync("GET groups", static list => list["groups"] is JsonArray and [var only] && (bool)only!["isBookmark"]!);

        // A script may send no body.
        using var plain = await site.Http.PostAsync($"{site.Url}/api/redrive/preview?topic={DeadLetters}", new StringContent("", null, "application/json"));
        Assert.Equal(6, (int)JsonNode.Parse(await plain.Content.ReadAsStringAsync())!["records"]!);
        Assert.Equal(6, await RedriveAsync(new { }));
        Assert.Equal(1, await RedriveAsync(new { selection.records, again = true }));
        await site.CallAsync($"POST records?topic={Target}", Resent(again: true));
        Assert.Equal(12, (await site.CallAsync($"POST records/search?topic={Target}", new { }))["records"]!.AsArray().Count);

        async Task<int> RedriveAsync(object choice)
        {
            JsonNode preview = await site.CallAsync(Preview, choice);
            int copied = (int)(await site.CallAsync(Run, new { target = Target, ends = preview["ends"], choice }))["records"]!;
            Assert.Equal((int)preview["records"]!, copied);
            return copied;
        }
    }

    [Theory]
    [InlineData("mail.mailers.dead-letter")]
    [InlineData("mailers.from.mail.dead-letter")]
    public async Task A_queue_shows_the_dead_letters_of_its_service(string topic)
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("mail", 1, 1, Shop.Order);
        await site.FillAsync(topic, 1, 3, Shop.Order);
        (await site.Cluster.Admin.AlterShareGroupOffsetsAsync("mailers", new Dictionary<TopicPartition, long> { [new("mail", 0)] = 0 })).EnsureSuccess();

        string expected = $$"""[{"group":"mailers","topic":"{{topic}}","records":3,"waiting":null}]""";
        await site.UntilAsync("GET queues", list => list["serviceDeadLetters"]!.ToJsonString() == expected);
        Assert.Equal(expected, (await site.CallAsync("GET group?group=mailers"))["serviceDeadLetters"]!.ToJsonString());

        await site.CallAsync($"POST redrive?topic={topic}", new { target = "mail", ends = new Dictionary<int, long> { [0] = 2 } });
        await site.UntilAsync("GET queues", static list => (int?)list["serviceDeadLetters"]![0]!["waiting"] == 1);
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
