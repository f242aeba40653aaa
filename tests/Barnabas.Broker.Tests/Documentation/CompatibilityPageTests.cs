using Barnabas.Broker.Tests.Embedding;

namespace Barnabas.Broker.Tests.Documentation;

/// <summary>The references of APIs and keys say what the tables say. With BARNABAS_UPDATE=1 they are rewritten instead.</summary>
public sealed class CompatibilityPageTests
{
    [Fact]
    public void The_configuration_section_is_that_of_the_table() => CheckSection("configuration", ConfigurationMarkdown.Render());

    [Fact]
    public async Task The_api_section_is_that_of_the_handlers()
    {
        // Only a broker that exports metrics has the APIs of client telemetry.
        await using var broker = await EmbeddedBroker.StartAsync(("barnabas.http.listener", "auto"));
        string table = ApiMarkdown.Render(broker.Broker.Apis, broker.Broker.ControllerApis);
        CheckSection("apis", table);

        // Every API is served, or its row says when it is.
        Assert.DoesNotContain("|  |  |", table);
    }

    private static void CheckSection(string section, string content)
    {
        string path = Path.Combine(Repository.Root, "docs", "reference", $"{section}.md");
        string page = File.ReadAllText(path);
        string wanted = GeneratedSection.Replace(page, section, content);
        if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
        {
            File.WriteAllText(path, wanted);
        }
        else
        {
            Assert.True(wanted == page, $"docs/reference/{section}.md differs from the tables; write it anew with: BARNABAS_UPDATE=1 ./test.sh {nameof(CompatibilityPageTests)}");
        }
    }

    [Fact]
    public void A_page_without_marks_is_refused() => Assert.Throws<FormatException>(() => GeneratedSection.Replace("text", "configuration", "content"));
}
