using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

/// <summary>A result is complete or says what it lacks, and typed text stays what the user meant.</summary>
public sealed class ResultScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_download_takes_the_typed_filter_outlasts_its_tab_and_names_what_was_deleted_meanwhile()
    {
        await shop.Site.FillAsync("fleeting", 1, 1300, Shop.Order);
        await using var producer = shop.Site.Cluster.CreateProducer<string?, string>();
        var tab = await shop.OpenAsync("topic?topic=fleeting");
        await tab.SeeAsync("50 records");
        var secondPage = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteAsync("**/records/search*", route =>
            route.Request.PostData!.Contains("\"rest\"") && secondPage.TrySetResult(route) ? Task.CompletedTask : route.ContinueAsync());

        await tab.FillAsync("Filter", ".id>=100");
        IDownload file = await tab.Page.RunAndWaitForDownloadAsync(async () =>
        {
            await tab.PressAsync("Download JSON");
            IRoute held = await secondPage.Task.WaitAsync(TimeSpan.FromMinutes(1));
            await tab.FollowAsync("Partitions");
            await tab.MissAsync("Stop the download");
            await producer.SendAsync(Shop.Order(1300) with { Topic = "fleeting" });
            (await shop.Site.Cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("fleeting", 0)] = 1280 })).EnsureSuccess();
            await held.ContinueAsync();
        });
        await tab.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });

        Assert.Equal("fleeting-incomplete.json", file.SuggestedFilename);
        Assert.Equal(
            [.. Enumerable.Range(100, 1000), .. Enumerable.Range(1280, 20)],
            JsonNode.Parse(await File.ReadAllTextAsync(await file.PathAsync()))!.AsArray().Select(static row => (int)row!["offset"]!));
        await tab.FollowAsync("Records");
        await tab.SeeAsync("The download is incomplete, with 1,020 records. Partition 0 has lost 180 offsets from 1100 on");
        await tab.InspectAsync("download-incomplete");
    }

    [Fact]
    public async Task A_live_tail_starts_over_with_a_topic_that_was_created_again()
    {
        await shop.Site.FillAsync<string>("phoenix", 1, 3, static _ => new("", "ashes", ""));
        var tab = await shop.OpenAsync("topic?topic=phoenix&from=live");
        await tab.SeeAsync("Live · 3 records");

        (await shop.Site.Cluster.Admin.DeleteTopicsAsync(["phoenix"])).EnsureSuccess();
        await shop.Site.FillAsync("phoenix", 1, 60, Shop.Order);

        await tab.SeeAsync("Live · 60 records");
        await tab.SeeAsync("The topic was deleted and created again.");
        await tab.MissAsync("ashes");
    }

    [Fact]
    public async Task A_live_tail_follows_transactions_and_its_download_takes_the_typed_filter()
    {
        await shop.Site.FillAsync("pending", 1, 3, Shop.Order);
        await using var producer = shop.Site.Cluster.CreateProducer<string?, string>(new() { TransactionalId = "pending" });
        await producer.InitTransactionsAsync();
        var tab = await shop.OpenAsync("topic?topic=pending&from=live");
        await using (var transaction = producer.BeginTransaction())
        {
            await producer.SendAsync(Shop.Order(3) with { Topic = "pending" });
            await tab.SeeAsync("undecided");
            await transaction.CommitAsync();
        }

        await tab.MissAsync("undecided");
        await tab.FillAsync("Filter", ".id>=2");
        Assert.Equal([2, 3], OffsetsIn(await tab.DownloadAsync("Download JSON")));
    }

    [Fact]
    public async Task A_download_keeps_the_repeated_hour_and_a_copy_keeps_every_character()
    {
        const string Value = "a\u200fb\u0007c\rd";

        // In Berlin, both records are from 02:30.
        long second = new DateTimeOffset(2025, 10, 26, 1, 30, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        await shop.Site.FillAsync<string>("autumn", 1, 2, number => new("", null, second - ((1 - number) * 3_600_000L), "key", Value));
        var tab = await shop.OpenAsync($"topic?topic=autumn&from=time&at={second}");
        await tab.SeeAsync("1 record");
        Assert.Equal([1], OffsetsIn(await tab.DownloadAsync("Download JSON")));

        await tab.PressAsync("Formats");
        await tab.ChooseAsync("Value format", "Text");
        await tab.ConfirmAsync("Save");
        await tab.PressAsync("Open offset 1 of partition 0");
        await tab.PressAsync("Copy value");
        await tab.SeeAsync("Copied");
        Assert.Equal(Value, await tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()"));
    }

    [Fact]
    public async Task A_half_typed_time_says_why_nothing_happens()
    {
        var tab = await shop.OpenAsync("group?group=ledger");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Move to", "A time");

        await tab.Page.Locator("dialog [name=time]").PressSequentiallyAsync("1010");

        await tab.SeeAsync("Complete the date and the time");
        await tab.InspectAsync("reset-half-typed");
        await tab.FillAsync("Local time", "2025-10-09T11:03:18");
        await tab.MissAsync("Complete the date and the time");
    }

    [Fact]
    public async Task A_chart_draws_no_line_across_time_that_was_not_measured()
    {
        var tab = await shop.OpenAsync("group?group=ledger");
        await tab.SeeAsync("Lag over time");
        await tab.OpenSectionAsync("Topics");
        await tab.MissAsync("Lag over time");
        await tab.Page.EvaluateAsync(
            """
            () => {
                const key = Object.keys(sessionStorage).find(name => name.includes('charts'));
                const earlier = [120000, 118000].map(age => ({ at: Date.now() - age, value: 5 }));
                sessionStorage.setItem(key, JSON.stringify([['lag ledger', earlier]]));
            }
            """);

        await tab.Page.GoBackAsync();

        await Assertions.Expect(tab.Page.Locator("figure polyline")).ToHaveCountAsync(2);
    }

    [Fact]
    public async Task A_record_keeps_its_text_in_the_form_the_clipboard_and_a_spreadsheet()
    {
        const string Escaped = """{"city":"K\u00f6ln"}""";
        await shop.Site.Cluster.CreateTopicAsync("typed");
        var tab = await shop.OpenAsync("topics?q=typed");
        await tab.FollowAsync("typed");
        await tab.PressAsync("Produce a record");
        await tab.FillAsync("Key", "-12.5");
        await tab.FillAsync("Value", Escaped);
        await tab.FillAsync("Headers", "pad= x ");
        await tab.ConfirmAsync("Produce");
        await tab.PressAsync("Open offset 0 of partition 0");
        await tab.PressAsync("Copy value");
        await tab.SeeAsync("Copied");
        Assert.Equal(Escaped, await tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()"));

        await tab.Page.EvaluateAsync("history.back()");
        await Assertions.Expect(tab.Page.Locator("dialog")).ToHaveCountAsync(0);
        IDownload file = await tab.Page.RunAndWaitForDownloadAsync(() => tab.PressAsync("Download CSV"));
        Assert.Matches(
            "(?s)^\ufeffpartition,.*,\"-12.5\",.*\"\" x \"\"", Encoding.UTF8.GetString(await File.ReadAllBytesAsync(await file.PathAsync())));

        await tab.PressAsync("Formats");
        await tab.ChooseAsync("Value format", "Text");
        await tab.FillAsync("Value encoding", "ansi");
        await tab.PressAsync("Save");
        await tab.SeeAsync("The encoding \"ansi\" is unknown.");
        await tab.ConfirmAsync("Cancel");
    }

    [Fact]
    public async Task An_earlier_schema_is_not_registered_again_and_forms_keep_what_the_user_meant()
    {
        await using var site = await Site.StartAsync();
        var tab = await shop.OpenAsync("subjects", site);
        await tab.PressAsync("Register a schema");
        await tab.FillAsync("Subject", "sizes-value ");
        await tab.FillAsync("Schema", "\"int\"");
        await tab.ConfirmAsync("Register");
        await tab.PressAsync("Register a version");
        await SchemaSamples.RegisterAsync(site, "sizes-value", "AVRO", "\"long\"");
        await tab.PressAsync("Register");
        await tab.SeeAsync("already has this schema as version 1, and version 2 stays the latest");
        await tab.ConfirmAsync("Cancel");

        await tab.FollowAsync("Check");
        await tab.FillAsync("Schema", "\"double\"");
        await tab.FollowAsync("Changes");
        await tab.MissAsync("Check compatibility");
        await tab.FollowAsync("Check");
        await Assertions.Expect(tab.Page.Locator("textarea[name=schema]")).ToHaveValueAsync("\"double\"");
        await tab.PressAsync("Register a version");
        await Assertions.Expect(tab.Page.Locator("dialog textarea[name=schema]")).ToHaveValueAsync("\"double\"");
        await tab.FillAsync("Schema", "\"long\"");
        await tab.PressAsync("Register");
        await tab.SeeAsync("Nothing was registered. The subject already has this schema as version 2, which is the latest.");
        await tab.ConfirmAsync("Cancel");

        await tab.OpenSectionAsync("Access");
        await tab.FollowAsync("Quotas");
        await tab.PressAsync("Set quota");
        await tab.ChooseAsync("Kind", "Percent of one thread");
        await tab.FillAsync("Limit", "50%");
        await tab.SeeAsync("Name a user or a client id.");
        await tab.FillAsync("User", "alice ");
        await tab.ConfirmAsync("Save");
        await site.UntilAsync("GET quotas", static quotas => quotas is JsonArray and [var only] && (string?)only!["user"] == "alice");
        await tab.SeeAsync("User alice may use 50% of a thread");
    }

    private static IEnumerable<int> OffsetsIn(string download) => JsonNode.Parse(download)!.AsArray().Select(static row => (int)row!["offset"]!);
}
