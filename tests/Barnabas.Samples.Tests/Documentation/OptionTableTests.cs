using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Barnabas.Samples.Tests.Documentation;

/// <summary>The reference of options says what the client's table of keys says. With BARNABAS_UPDATE=1 it is rewritten instead.</summary>
public sealed class OptionTableTests
{
    [Fact]
    public void The_options_of_the_guide_are_those_of_the_table()
    {
        var page = new GeneratedPage("docs/reference/client-options.md");
        string[] producer = OptionTableMarkdown.Render(ClientKind.Producer, typeof(ProducerOptions)).Split('\n');
        string[] consumer = OptionTableMarkdown.Render(ClientKind.Consumer, typeof(ConsumerOptions)).Split('\n');
        string[] admin = OptionTableMarkdown.Render(ClientKind.Admin, typeof(AdminOptions)).Split('\n');
        string[] shared = [.. producer.Intersect(consumer).Intersect(admin)];
        page.Replace("shared", shared);
        page.Replace("producer", producer.Where(IsOwn));
        page.Replace("consumer", consumer.Where(IsOwn));
        page.Replace("admin", admin.Where(IsOwn));
        page.Replace("security", [OptionTableMarkdown.RenderSecurity()]);
        page.Replace("refused", [OptionTableMarkdown.RenderRefused()]);
        page.Check(nameof(OptionTableTests));

        bool IsOwn(string line) => !line.StartsWith("| `", StringComparison.Ordinal) || !shared.Contains(line);
    }
}
