using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class SubjectScreenTests(ShopInBrowser shop)
{
    private const string Address = """{"type":"record","name":"Address","namespace":"shop","fields":[{"name":"city","type":"string"}]}""";

    private const string Id = """{"name":"id","type":"long","default":9007199254740993}""", ShipTo = """{"name":"shipTo","type":"shop.Address"}""";

    [Fact]
    public async Task A_subject_is_registered_checked_compared_and_deleted()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("orders");
        var tab = await shop.OpenAsync("subjects", site);
        await tab.SeeAsync($"schema.registry.url={site.Url}");
        await tab.InspectAsync("no-subjects");
        await RegisterAsync(site, "address", "AVRO", Address);
        await tab.SeeAsync("address Avro 1 1");

        await tab.LoadAsync(site.Url, "topic?topic=orders&tab=schemas");
        await tab.PressAsync("Register a schema");
        await tab.FillAsync("Schema", Order(Id, ShipTo, """{"name":"total","type":"float"}"""));
        await tab.FillAsync("References", "address");
        await tab.PressAsync("Register");
        await tab.SeeAsync("Write the reference \"address\"");
        await tab.FillAsync("References", "shop.Address = address 1");
        await tab.InspectAsync("register");
        await tab.ConfirmAsync("Register");
        await tab.SeeAsync("""{ "name": "id", "type": "long", "default": 9007199254740993 }""");

        await tab.FollowAsync("Check");
        await tab.FillAsync("Schema", Order(Id, ShipTo, """{"name":"coupon","type":"string"}"""));
        await tab.PressAsync("Check compatibility");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("coupon");
        await Assertions.Expect(tab.Page.GetByText("Not compatible")).ToBeInViewportAsync();
        await tab.InspectAsync("check");
        string second = Order(Id, ShipTo, """{"name":"total","type":"double"}""", """{"name":"coupon","type":["null","string"],"default":null}""");
        await tab.FillAsync("Schema", second);
        await tab.MissAsync("Not compatible");
        await tab.PressAsync("Check compatibility");
        await tab.SeeAsync("Compatible. The schema has not been registered.");

        await tab.PressAsync("Register a version");
        await tab.FillAsync("Schema", second);
        await tab.ConfirmAsync("Register");
        await tab.SeeAsync("Versions 2");
        await tab.SeeAsync("Refers to Name Subject Version shop.Address address 1");
        await tab.InspectAsync("subject");
        await tab.FollowAsync("Changes");
        await tab.Page.ReloadAsync();
        await Assertions.Expect(tab.Page.Locator("del code")).ToHaveTextAsync(["""{ "name": "total", "type": "float" }"""]);
        await Assertions.Expect(tab.Page.Locator("ins code")).ToContainTextAsync(["double", "coupon"]);
        await tab.SeeAsync("2 lines added, 1 removed");
        await tab.InspectAsync("changes");

        await tab.FollowAsync("Schema");
        await tab.FollowAsync("address");
        await tab.SeeAsync("Used by Subject Version orders-value 1 orders-value 2");
        await tab.PressAsync("Delete subject");
        await tab.PressAsync("Delete");
        await Assertions.Expect(tab.Page.Locator("dialog").GetByRole(AriaRole.Alert)).ToContainTextAsync("refer");
        await tab.ConfirmAsync("Cancel");
        await tab.OpenSectionAsync("Schemas");
        await tab.SeeAsync("orders-value Avro 2 3");
        await tab.InspectAsync("subjects");
        await tab.FollowAsync("orders-value");
        await tab.FollowAsync("orders");
        await tab.Page.Locator("main").GetByText("Schemas", new() { Exact = true }).And(tab.Page.Locator("a")).PressAsync("Enter");
        await tab.FollowAsync("orders-value");
        await DeleteInStepsAsync(tab);
    }

    [Fact]
    public async Task Levels_and_modes_are_set_and_names_and_schemas_stay_text()
    {
        const string Name = "<img src=x>/a b?#%2F.proto";
        await RegisterAsync(shop.Site, Name, "PROTOBUF", """syntax = "proto3"; option java_package = "<b>bold</b>"; message Refund { int64 amount = 1; }""");
        await RegisterAsync(shop.Site, "returns-value", "JSON", """{"type":"object"}""");
        var tab = await shop.OpenAsync("subjects");
        await tab.SeeAsync("returns-value JSON Schema 1");
        await tab.FillAsync("Search subjects", "IMG");
        await tab.MissAsync("returns-value");
        await tab.FollowAsync(Name);
        await tab.SeeAsync("<b>bold</b>");
        await tab.SeeAsync("Compatibility Backward The default");
        await Assertions.Expect(tab.Page.Locator("main :is(img, b)")).ToHaveCountAsync(0);
        await tab.InspectAsync("protobuf");

        await ChangeAsync("Compatibility", "Full transitive", "Compatibility Full transitive Change");
        await ChangeAsync("Compatibility", "Follow the default", "Compatibility Backward The default");
        await ChangeAsync("Mode", "Read-only", "Mode Read-only Change");
        await tab.PressAsync("Delete version");
        await tab.PressAsync("Delete");
        await Assertions.Expect(tab.Page.Locator("dialog").GetByRole(AriaRole.Alert)).ToBeVisibleAsync();
        await tab.ConfirmAsync("Cancel");
        await tab.OpenSectionAsync("Schemas");
        await tab.SeeAsync("Mode Read-write");
        await ChangeAsync("Compatibility", "None", "Compatibility None");
        await ChangeAsync("Compatibility", "Backward", "Compatibility Backward");

        async Task ChangeAsync(string setting, string value, string shown)
        {
            await tab.PressAsync($"Change the {setting.ToLowerInvariant()}");
            await tab.ChooseAsync(setting, value);
            await tab.ConfirmAsync("Save");
            await tab.SeeAsync(shown);
        }
    }

    [Fact]
    public async Task A_console_for_another_cluster_names_it_and_offers_only_what_it_has()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("orders");
        site.Cluster.Replies.On(
            ApiKey.ApiVersions, FakeReply.Change<ApiVersionsResponse>(answer => answer.ApiKeys.RemoveAll(api => (ApiKey)api.ApiKey == ApiKey.DescribeCluster)));
        string cluster = site.Cluster.BootstrapServers;
        await using var console = await StandaloneConsole.StartAsync(
            HttpAddress.Parse("127.0.0.1:0"), [new ShownCluster(null, new() { BootstrapServers = cluster })], needsToken: false, NullLoggerFactory.Instance);
        var tab = await shop.OpenAsync("nowhere");
        await tab.LoadAsync(console.Url, "topic?topic=orders&tab=groups");
        await tab.SeeAsync(cluster);
        await tab.SeeAsync("Partitions Groups Configuration");
        await tab.MissAsync("Why");
        await tab.OpenSectionAsync("Schemas");
        await tab.SeeAsync("--schema-registry URL");
    }

    private static async Task DeleteInStepsAsync(Tab tab)
    {
        await tab.ChooseAsync("Version", "Version 1");
        await tab.PressAsync("Delete version");
        await tab.ConfirmAsync("Delete");
        await tab.SeeAsync("Version 1 (deleted)");
        await tab.PressAsync("Delete version permanently");
        await tab.ConfirmAsync("Delete");
        await tab.MissAsync("Version 1");
        await tab.PressAsync("Delete subject");
        await tab.ConfirmAsync("Delete");
        await tab.SeeAsync("This subject is deleted.");
        await tab.OpenSectionAsync("Schemas");
        await tab.SeeAsync("address Avro");
        await tab.MissAsync("orders-value");
        await tab.Page.GetByLabel("Show deleted subjects").CheckAsync();
        await tab.FollowAsync("orders-value");
        await tab.PressAsync("Delete subject permanently");
        await tab.FillAsync("Type the subject's name to confirm", "orders-value");
        await tab.ConfirmAsync("Delete");
        await tab.Page.GetByLabel("Show deleted subjects").CheckAsync();
        await tab.SeeAsync("address Avro");
        await tab.MissAsync("orders-value");
    }

    private static string Order(params string[] fields) => $$"""{"type":"record","name":"Order","namespace":"shop","fields":[{{string.Join(',', fields)}}]}""";

    private static Task RegisterAsync(Site site, string subject, string schemaType, string schema) =>
        site.CallAsync($"POST subject?subject={Uri.EscapeDataString(subject)}", new { schemaType, schema, references = Array.Empty<object>() });
}
