using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.ConsoleLoad;

/// <summary>Ten tabs of Chromium on the topic list of a large cluster: how soon each is usable, and what they cost the broker.</summary>
internal static class LargeCluster
{
    public const int Visits = 5, SettlingMs = 2000;

    private const int Topics = 5000, Groups = 10_000, Tabs = 10, LongerThanASurveyLivesMs = 5000;

    /// <summary>Milliseconds from the navigation to the first frame that shows a topic's lag.</summary>
    public const string Usable = """
        window.usable = new Promise(function look(done) {
            requestAnimationFrame(() => document.querySelector('td:last-child')?.textContent === '1' ? setTimeout(() => done(performance.now())) : look(done));
        });
        """;

    /// <summary>The longest time from a letter in the search box to the next frame.</summary>
    private const string Typing = """
        async () => {
            const box = document.querySelector('[type=search]'), times = [];
            for (const letter of 'topic-4321') {
                const began = performance.now();
                box.value += letter;
                box.dispatchEvent(new Event('input'));
                await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
                times.push(performance.now() - began);
            }
            if (document.querySelectorAll('tbody tr').length !== 1) throw new Error('The list did not follow.');
            return Math.max(...times);
        }
        """;

    public static async Task MeasureAsync(string executable)
    {
        using var node = await StartFilledAsync(executable);
        // The garbage of creating the topics would hide what the tabs take.
        await node.RestartAsync();
        await using var producer = new KafkaProducer<string, string>(new() { BootstrapServers = node.BootstrapServers! });
        await WriteAsync(producer, node, seconds: 30);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await StartBrowserAsync(playwright);
        var window = await browser.NewContextAsync();
        double before = node.ResidentMegabytes(), peak = before;
        List<double> loads = [];
        while (loads.Count < Tabs)
        {
            loads.Add(await VisitAsync(window, node, SettlingMs));
            peak = Math.Max(peak, node.ResidentMegabytes());
        }

        Console.WriteLine($"{Topics} topics, {Groups} groups: the list with lag after {loads[0]:F0} ms the first time, median {loads.Percentile(50):F0} ms");
        Console.WriteLine($"slowest letter in the search box: {await window.Pages[^1].EvaluateAsync<double>(Typing):F0} ms");
        peak = Math.Max(peak, await WriteAsync(producer, node, seconds: 60));
        Console.WriteLine($"{Tabs} tabs, all refreshing: {before:F0} MB before, at most {peak:F0} MB, {node.ResidentMegabytes():F0} MB at the end");
        await MeasureOnlyTabAsync(window, node);
    }

    /// <summary>Writes a record each second, because a list that does not change is not sent again. Returns the node's peak memory meanwhile.</summary>
    private static async Task<double> WriteAsync(KafkaProducer<string, string> producer, NodeProcess node, int seconds)
    {
        double peak = 0;
        for (int second = 0; second < seconds; second++)
        {
            await producer.SendAsync(new("topic-1", "key", "value"));
            await Task.Delay(1000);
            peak = Math.Max(peak, node.ResidentMegabytes());
        }

        return peak;
    }

    /// <summary>With no other tab open, the node has to survey the cluster first.</summary>
    private static async Task MeasureOnlyTabAsync(IBrowserContext window, NodeProcess node)
    {
        List<double> loads = [];
        while (loads.Count < Visits)
        {
            await Task.WhenAll(window.Pages.ToArray().Select(page => page.CloseAsync()));
            loads.Add(await VisitAsync(window, node, LongerThanASurveyLivesMs));
        }

        Console.WriteLine($"the list in the only tab: median {loads.Percentile(50):F0} ms, at most {loads.Max():F0} ms");
    }

    /// <summary>Opens a tab, waits, and returns how long the list then takes.</summary>
    public static async Task<double> VisitAsync(IBrowserContext window, NodeProcess node, int pauseMs)
    {
        var tab = await window.NewPageAsync();
        await tab.AddInitScriptAsync(Usable);
        await Task.Delay(pauseMs);
        await tab.GotoAsync(node.ConsoleUrl!);
        return await tab.EvaluateAsync<double>("window.usable");
    }

    public static async Task<IBrowser> StartBrowserAsync(IPlaywright playwright) =>
        await Machine.StartChromiumAsync(playwright) ?? throw new FileNotFoundException("Install chromium.");

    public static async Task<NodeProcess> StartFilledAsync(string executable)
    {
        var node = await NodeProcess.StartAsync([executable], Figures.ConsoleOn);
        try
        {
            await FillAsync(node.BootstrapServers!);
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    private static async Task FillAsync(string servers)
    {
        await using var admin = new AdminClient(new() { BootstrapServers = servers });
        foreach (string[] topics in Enumerable.Range(0, Topics).Select(number => $"topic-{number}").Chunk(500))
        {
            (await admin.CreateTopicsAsync(topics.Select(topic => new NewTopic(topic)))).EnsureSuccess();
            await using var producer = new KafkaProducer<string, string>(new() { BootstrapServers = servers });
            await Task.WhenAll(topics.Select(topic => producer.PartitionsForAsync(topic)));
            await Task.WhenAll(topics.Select(topic => producer.SendAsync(new(topic, "key", "value"))));
        }

        await Parallel.ForAsync(0, Groups, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (group, cancellation) =>
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new($"topic-{group % Topics}", 0)] = new(0) };
            (await admin.AlterConsumerGroupOffsetsAsync($"group-{group}", offsets, null, cancellation)).EnsureSuccess();
        });
    }
}
