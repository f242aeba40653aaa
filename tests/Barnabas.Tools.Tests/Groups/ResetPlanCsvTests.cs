using Barnabas.Client;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;

namespace Barnabas.Tools.Tests.Groups;

public sealed class ResetPlanCsvTests
{
    [Theory]
    [InlineData("Offsets of Monday,,\n\ntopic,partition,offset\norders,1,1200")]
    [InlineData("Offsets, as of Monday\norders;1;1200")]
    [InlineData("offset,partition,topic\n1200,1,orders")]
    [InlineData("Topic,Partition,Note,New offset,Group\norders,1,late,1200,g\norders,1,,5,other")]
    [InlineData("consumer,topic,partition,offset\ng,orders,1,1200\nother,orders,1,5")]
    [InlineData(",orders,,1,1200")]
    [InlineData("orders,1.0,1200.0")]
    [InlineData("orders;1,0;1200,00")]
    public void Forms_of_a_spreadsheet_are_read(string text) => Assert.Equal("orders-1 1200", Load(text));

    [Theory]
    [InlineData("")]
    [InlineData("topic,offset,partition,group\norders,5,1")]
    [InlineData("topic,partition,current-offset,log-end-offset,lag\norders,1,5,7,2")]
    [InlineData("topic,partition,offset")]
    [InlineData("orders,1,1200.5")]
    [InlineData("orders;1;12.000")]
    [InlineData("orders,1,1.2E+15")]
    [InlineData("orders,1,1,200")]
    [InlineData("orders,0,5\norders,1,1,200")]
    [InlineData("orders,1,5\norders,1,1200")]
    [InlineData("orders 0\norders,1,1200")]
    [InlineData("topic,partition,offset,note\norders,0,5,5\" disk\norders,1,7,3\" disk")]
    [InlineData("orders,0,\norders,1,1200")]
    [InlineData("orders 0 5\norders,1,1200")]
    [InlineData("g,,0,5\ng,orders,1,1200")]
    [InlineData("orders,1,1200\nsomething else")]
    public void Files_that_could_mean_something_else_are_refused(string text) => Assert.Throws<UsageException>(() => Load(text));

    [Fact]
    public void A_line_break_in_a_group_does_not_give_its_offsets_to_another()
    {
        string text = ResetPlanCsv.Text([("x\ng", new TopicPartition("orders", 0), 5)], withGroup: true);

        Assert.Equal("orders-0 5", Load(text, "x\ng"));
    }

    [Fact]
    public void A_refusal_names_its_line() =>
        Assert.Contains("line 3 of", Assert.Throws<UsageException>(static () => Load("orders,0,5\r\n\r\norders,1,1,200\r\n")).Message);

    [Fact]
    public void Lines_of_other_groups_are_named()
    {
        using var notes = new StringWriter();

        Assert.Equal("orders-0 5", Load("g,orders,0,5\nbilling,orders,1,7", notes: notes));
        Assert.Contains("not used: billing", notes.ToString());
    }

    private static string Load(string text, string group = "g", TextWriter? notes = null)
    {
        using var directory = new TemporaryDirectory();
        string path = Path.Combine(directory.Path, "offsets.csv");
        File.WriteAllText(path, text);
        return string.Join('|', ResetPlanCsv.Load(path, [group], notes ?? TextWriter.Null)[group].Select(static row => $"{row.Key} {row.Value}"));
    }
}
