using System.Text.RegularExpressions;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.SecureClusters;

/// <summary>The steps of docs/security/teams.md, with real nodes.</summary>
public sealed class TeamTests
{
    [Fact]
    public async Task The_shop_runs_within_one_protected_prefix()
    {
        await using var site = new RepairSite();
        await site.CreateAsync();
        string page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "security", "teams.md"));
        var commands = Regex.Matches(page, @"^    barnabas (\w+) (.*) --profile admin\r?$", RegexOptions.Multiline);
        Assert.Equal(5, commands.Count);
        foreach (Match command in commands)
        {
            await RepairSite.RunAsync(command.Groups[1].Value, $"{command.Groups[2].Value.Replace("'", "")} {site.Admin}");
        }

        string file = Path.Combine(site.Root, "shop.properties");
        string profile = await File.ReadAllTextAsync(Path.Combine(site.Root, "admin.properties"));
        await File.WriteAllTextAsync(file, Regex.Replace(profile, "username=.*;", "username=\"shop\" password=\"shop-secret\";"));

        await RunShopAsync(file);

        await site.UntilShownAsync("redrive", "--topic shop.payments.shop.mail.dead-letter --dry-run", "would put 1 record");
        string team = site.Admin.Replace("admin.properties", "shop.properties");
        Assert.Contains("Put 1 record", await RepairSite.RunAsync("redrive", $"{team} --topic shop.payments.shop.mail.dead-letter --execute"));

        var options = ProducerOptions.FromProperties(JavaProperties.Parse(await File.ReadAllBytesAsync(file)));
        await using var producer = new KafkaProducer<string, string?>(options with { ValueSerializer = Serializers.Avro<string>() });
        await producer.SendAsync(new("shop.orders", "ann", "a pen"));
        Assert.Contains("shop.orders-value", await RepairSite.RunAsync("schemas", $"list {team}"));
    }

    [Fact]
    public async Task One_file_sets_up_five_teams_and_the_shop_runs_as_one_of_them()
    {
        await using var site = new RepairSite();
        await site.CreateAsync();
        string[] teams = ["shop", "stock", "mail", "billing", "search"];
        string yaml = Path.Combine(site.Root, "kafka.yaml");
        await Task.WhenAll(teams.Select(team => File.WriteAllTextAsync(Path.Combine(site.Root, team), $"{team}-secret")));
        await File.WriteAllLinesAsync(yaml,
        [
            "teams:", .. teams.Select(static team => $"  {team}: {{ users: [{team}], reads: [stock.levels], quota: {{ producer_byte_rate: 10MB }} }}"),
            "users:", .. teams.Select(team => $"  {team}: {{ password: '${{directory:{site.Root}:{team}}}' }}"),
            "topicRules:", .. teams.Select(static team => $"  {team}: prefix={team}. replicas=3.. retention.ms=1d.. protected=true"),
            "topics: [{ name: stock.levels }, { name: billing.invoices, partitions: 2, config: { retention.ms: 30d } }]",
        ]);
        await RepairSite.RunAsync("apply", $"{yaml} --yes {site.Admin}");

        string file = Path.Combine(site.Root, "shop.properties");
        string profile = await File.ReadAllTextAsync(Path.Combine(site.Root, "admin.properties"));
        await File.WriteAllTextAsync(file, Regex.Replace(profile, "username=.*;", "username=\"shop\" password=\"shop-secret\";"));
        await RunShopAsync(file);

        string shop = site.Admin.Replace("admin.properties", "shop.properties");
        await RepairSite.RunAsync("consume", $"stock.levels --until end {shop}");
        Assert.Contains("User:shop", (await OurTool.RunAsync("consume", $"billing.invoices --until end {shop}")).Failed().Error);
        Assert.Equal("Nothing to change.\n", await RepairSite.RunAsync("apply", $"{yaml} {site.Admin}"));
        Assert.Matches(@"(?s)shop +[1-9].*shop\. +[1-9]", await RepairSite.RunAsync("usage", site.Admin));
    }

    private static async Task RunShopAsync(string clientFile)
    {
        const string Project = "Barnabas.Samples.Shop";
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        string shop = Path.Combine(own.Parent!.Parent!.FullName, Project, own.Name, $"{Project}.dll");
        await ShopProcess.CheckAsync(shop, $"--ClientFile={clientFile}", "--Prefix=shop.");
    }
}
