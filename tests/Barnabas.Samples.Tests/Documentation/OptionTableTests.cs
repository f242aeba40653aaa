using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Barnabas.Samples.Tests.Documentation;

/// <summary>The guide's tables of options say what the client's table of keys says. With BARNABAS_UPDATE=1 they are written anew instead.</summary>
public sealed class OptionTableTests
{
    [Fact]
    public void The_options_of_the_guide_are_those_of_the_table()
    {
        string page = Repository.Read(ClientPageTests.Guide);
        string wanted = Replace(page, "producer", OptionTableMarkdown.Render(ClientKind.Producer, typeof(ProducerOptions)));
        wanted = Replace(wanted, "consumer", OptionTableMarkdown.Render(ClientKind.Consumer, typeof(ConsumerOptions)));
        wanted = Replace(wanted, "admin", OptionTableMarkdown.Render(ClientKind.Admin, typeof(AdminOptions)));
        wanted = Replace(wanted, "security", OptionTableMarkdown.RenderSecurity());
        wanted = Replace(wanted, "refused", OptionTableMarkdown.RenderRefused());
        if (Environment.GetEnvironmentVariable("BARNABAS_UPDATE") == "1")
        {
            File.WriteAllText(Path.Combine(Repository.Root, ClientPageTests.Guide), wanted);
        }
        else
        {
            Assert.True(wanted == page, $"{ClientPageTests.Guide} differs from the tables of keys; write it anew with: BARNABAS_UPDATE=1 ./test.sh Samples");
        }
    }

    private static string Replace(string page, string section, string content)
    {
        string begin = $"<!-- begin generated: {section} -->\n";
        int from = page.IndexOf(begin, StringComparison.Ordinal) + begin.Length;
        int to = page.IndexOf($"<!-- end generated: {section} -->", StringComparison.Ordinal);
        Assert.True(from >= begin.Length && to >= from, $"The marks of {section} are not on the page.");
        return page[..from] + content + "\n" + page[to..];
    }
}
