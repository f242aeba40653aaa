using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Status;

public sealed class DrainProblemTests
{
    private const string Alter = "configs --alter --entity-type brokers";

    [Fact]
    public async Task A_cordon_that_blocks_new_topics_is_a_problem_until_it_is_lifted()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        await person.RunAsync($"{Alter} --entity-name 1 --add-config cordoned.log.dirs=*");

        await person.FixAsync(await person.SeesAsync("brokers-cordoned"));

        await person.SeesNoProblemAsync();
        await cluster.CreateTopicAsync("orders");
    }

    [Fact]
    [Slow]
    public async Task The_journal_and_the_throttle_of_a_killed_drain_are_a_problem_until_it_is_cancelled()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        const string Journal = "barnabas.balancer.journal", Rate = "follower.replication.throttled.rate";
        await person.RunAsync($"{Alter} --entity-default --add-config {Journal}.command.1=1,{Journal}.rate..{Rate}.1024=1,{Rate}=1024");

        await person.FixAsync(await person.SeesAsync("balancing-unfinished"));

        await person.SeesNoProblemAsync();
        Assert.DoesNotContain(Rate, await person.RunAsync("configs --describe --entity-type brokers --entity-default"));
    }
}
