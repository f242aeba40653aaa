using System.Text.Json.Nodes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Sharing;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Queues;

/// <summary>Of five jobs, those at the offsets 1, 2 and 4 have failed three times.</summary>
[Slow]
public sealed class JobsToolTests
{
    private const string GiveUp = "jobs give-up --group mailers --topic mail";

    [Fact]
    public async Task The_status_and_why_show_jobs_that_keep_failing_until_they_are_given_up()
    {
        await using var cluster = await KafkaCluster.StartAsync(
            ("group.share.session.timeout.ms", "3600000"), ("group.share.max.session.timeout.ms", "3600000"));
        var person = new OnCall(cluster.BootstrapServers);
        await using var consumer = await FailAsync(cluster);
        await person.SeesNoProblemAsync();

        cluster.Time.Advance(TimeSpan.FromMinutes(6));

        JsonNode problem = await person.SeesAsync("jobs-failing");
        Assert.Contains("Share group mailers has 3 failing jobs in mail-0.", $"{problem}");
        await person.ReadsAsync("why group mailers", "3 jobs keep failing, the oldest for 6 minutes");
        await person.ReadsAsync("jobs list", "mailers mail-0 offsets 1-2: 3 deliveries, failing for 6 minutes", "offset 4: 3 deliveries");
        Assert.Contains("would give up 3 jobs", await person.RunAsync($"{GiveUp} --all --dry-run"));
        Assert.Contains("Gave up 2 jobs", await person.RunAsync($"{GiveUp} --records 0:0-1 0:1 0:4-99 --execute"));
        Assert.Contains("None of the chosen jobs", (await person.TryAsync($"{GiveUp} --records 0:1 --execute")).Failed().Error);
        await person.ReadsAsync("why group mailers", "1 job keeps failing", "dropped the record at offset 4: given up by an operator");

        await person.RunAsync($"{GiveUp} --all --execute");

        await cluster.QueueDrainedAsync("mailers", "mail");
        await person.SeesNoProblemAsync();
        Assert.Contains("No job keeps failing", await person.RunAsync("jobs list --group mailers"));
        await person.ReadsAsync("why group mailers", "gave up 2 jobs of share group \"mailers\" in topic \"mail\": partition 0 at 1, 4");
    }

    [Fact]
    public async Task Without_members_jobs_are_listed_with_Describe_and_given_up_with_Read()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users =
            [
                new TestUser("worker").Reads("mail", "mailers"),
                new TestUser("nogroup").May(AclOperation.Read, AclResourceType.Topic, "mail")
                    .May(AclOperation.Describe, AclResourceType.Group, "mailers"),
                new TestUser("notopic").May(AclOperation.Describe, AclResourceType.Topic, "mail")
                    .May(AclOperation.Read, AclResourceType.Group, "mailers"),
            ],
        });
        await (await FailAsync(cluster)).DisposeAsync();
        await cluster.Node(1).RestartAsync();

        foreach (string user in (string[])["nogroup", "notopic"])
        {
            await As(user).ReadsAsync("jobs list --group mailers", "offsets 1-2: 3 deliveries", "offset 4: 3 deliveries");
            Assert.Contains("Read on the group and on the topic", (await As(user).TryAsync($"{GiveUp} --all --execute")).Failed().Error);
        }

        Assert.Contains("Gave up 3 jobs", await As("worker").RunAsync($"{GiveUp} --all --execute"));
        await cluster.QueueDrainedAsync("mailers", "mail");
        (await As("admin").TryAsync("jobs list --group mailer")).Failed();
        Assert.Contains("no such partition", (await As("worker").TryAsync($"{GiveUp} --records 7:1 --execute")).Failed().Error);

        OnCall As(string user)
        {
            string file = Path.Combine(cluster.DataDirectory, $"{user}.properties");
            File.WriteAllLines(file, cluster.ClientProperties(user).Select(static property => $"{property.Key}={property.Value}"));
            return new OnCall(cluster.BootstrapServers, $"--command-config {file}");
        }
    }

    [Theory]
    [InlineData("--records 17 --execute", "write a partition and an offset")]
    [InlineData("--records 0:9-3 --execute", "write a partition and an offset")]
    [InlineData("--execute", "--records")]
    [InlineData("--all", "--execute")]
    public async Task Wrong_flags_are_refused_before_a_connection_is_made(string flags, string sentence) =>
        Assert.Contains(sentence, (await OurTool.RunAsync("jobs", $"give-up --group g --topic t {flags}")).Failed().Error);

    private static async Task<KafkaShareConsumer<string?, string>> FailAsync(KafkaCluster cluster)
    {
        await cluster.CreateTopicAsync("mail");
        await cluster.ConfigureGroupAsync("mailers", ("share.release.backoff.mode", "off"));
        await using var producer = cluster.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, 5).Select(job => producer.SendAsync(new("mail", null, $"job {job}"))));
        var consumer = cluster.CreateShareConsumer<string?, string>(
            new ShareConsumerOptions { GroupId = "mailers", ShareAcquireMode = ShareAcquireMode.RecordLimit });
        consumer.Subscribe(["mail"]);
        foreach (int count in (int[])[5, 3, 3])
        {
            var deliveries = await consumer.ReadAllAsync().Take(count).ToListAsync();
            if (deliveries[0].DeliveryCount == 3)
            {
                await cluster.ConfigureGroupAsync("mailers", ("share.release.backoff.mode", "fixed"), ("share.release.backoff.ms", "3600000"));
            }

            deliveries.ForEach(static delivery => (delivery.Record.Offset % 3 == 0 ? (Action)delivery.Accept : delivery.Release)());
            await consumer.CommitAsync();
        }

        return consumer;
    }
}
