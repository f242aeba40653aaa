using System.Diagnostics;
using System.Globalization;
using Barnabas.Testing;

namespace Barnabas.Interop.Tests.Queues;

/// <summary>Apache Kafka's share consumer, in a group without settings, on a broker whose clock the test moves.</summary>
public sealed class JavaOutageTests
{
    private const int Jobs = 200;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    /// <summary>Outlasts the longest back-off.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(64);

    [Fact]
    public async Task After_an_outage_of_ten_minutes_every_job_is_done_without_an_operator()
    {
        await JavaProgram.RequireAsync("4.3");

        // The back-off is that of a server. The consumer sends its heartbeats in real time.
        await using var kafka = await KafkaCluster.StartAsync(
            ("barnabas.share.release.backoff.ms", ""),
            ("group.share.session.timeout.ms", "3600000"),
            ("group.share.max.session.timeout.ms", "3600000"));
        await kafka.CreateTopicAsync("jobs");
        await using var producer = kafka.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, Jobs).Select(job => producer.SendAsync(new("jobs", null, $"job {job}"))));
        using Process java = await JavaProgram.StartAsync("4.3", "ShareOutage", [kafka.BootstrapServers, "jobs", "mailers"]);
        java.BeginErrorReadLine();
        try
        {
            await SeeEveryJobAsync(java, "RELEASE");
            while (kafka.Time.Ahead < TimeSpan.FromMinutes(10))
            {
                kafka.Time.Advance(Step);
                await SeeEveryJobAsync(java, "RELEASE");
            }

            await java.StandardInput.WriteLineAsync("the database is back");
            await java.StandardInput.FlushAsync();
            kafka.Time.Advance(Step);

            await SeeEveryJobAsync(java, "ACCEPT");
            await kafka.QueueDrainedAsync("mailers", "jobs", Bound);
        }
        finally
        {
            java.Kill();
        }
    }

    private static async Task SeeEveryJobAsync(Process java, string verdict)
    {
        HashSet<int> seen = [];
        while (seen.Count < Jobs)
        {
            string? line = await java.StandardOutput.ReadLineAsync().WaitAsync(Bound);
            Assert.True(line is not null, "The Java consumer has exited.");
            if (line.Split(' ') is [var said, var offset] && said == verdict)
            {
                seen.Add(int.Parse(offset, CultureInfo.InvariantCulture));
            }
        }
    }
}
