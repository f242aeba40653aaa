using System.Globalization;
using System.Text;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.Diagnostics;
using Spectre.Console;

namespace Barnabas.Tools.Watching;

/// <summary>
/// Draws the activity in a cluster on the whole terminal and updates it in place. It uses the terminal's alternate screen, so that the previous content returns
/// at the end. Owned by the tool; disposing it restores the terminal.
/// </summary>
internal sealed class TopScreen : IDisposable
{
    private const string Enter = "\e[?1049h\e[?25l";
    private const string Leave = "\e[?25h\e[?1049l";
    private const string Home = "\e[H";
    private const string ToEndOfLine = "\e[K";
    private const string ToEndOfScreen = "\e[J";

    /// <summary>
    /// The number of lines that are not rows: the summary with its empty line, four titles, four headers, three empty lines and the footer.
    /// </summary>
    private const int FixedLines = 14;
    private const int LeastRows = 2;
    private const int ColumnGap = 2;

    private readonly TextWriter _terminal;
    private readonly Func<(int Width, int Height)> _size;

    /// <param name="terminal">The terminal's output.</param>
    /// <param name="size">Returns its current number of columns and lines.</param>
    public TopScreen(TextWriter terminal, Func<(int Width, int Height)> size)
    {
        _terminal = terminal;
        _size = size;
        _terminal.Write(Enter);
    }

    /// <param name="activity">The activity, or null before the first sample.</param>
    /// <param name="remark">The last line: what went wrong, or what the user can do.</param>
    public void Draw(ClusterActivity? activity, string remark)
    {
        remark = PrintableText.Line(remark);
        var (width, height) = _size();
        using var text = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.Yes, Interactive = InteractionSupport.No, Out = new AnsiConsoleOutput(text) });
        console.Profile.Width = Math.Max(40, width);
        if (activity is not null)
        {
            Write(console, activity, height);
        }

        string[] lines = text.ToString().Split('\n');
        _terminal.Write(Home);
        foreach (string line in lines.Take(Math.Max(1, height - 1)))
        {
            _terminal.Write($"{line}{ToEndOfLine}\r\n");
        }

        // The last line has no line break, because that would scroll the screen.
        _terminal.Write($"{remark[..Math.Min(remark.Length, Math.Max(1, width - 1))]}{ToEndOfLine}{ToEndOfScreen}");
        _terminal.Flush();
    }

    public void Dispose()
    {
        _terminal.Write(Leave);
        _terminal.Flush();
    }

    private static void Write(IAnsiConsole console, ClusterActivity activity, int height)
    {
        int brokers = Math.Min(activity.Brokers.Length, Math.Max(1, height / 6));
        int rows = Math.Max(LeastRows, (height - FixedLines - brokers) / 3);
        console.MarkupLine(Summary(activity));
        foreach (string note in activity.Last.Notes)
        {
            console.MarkupLineInterpolated($"[yellow]{PrintableText.Line(note)}[/]");
        }

        console.WriteLine();
        Table(console, "Topics", ["Topic", "Partitions", "In/s", "Out/s", "Size"], activity.Topics.Take(rows), static topic =>
            [topic.Name, Number(topic.Partitions), Rate(topic.In, "green"), Rate(topic.Out, "blue"), Bytes(topic.Bytes)]);
        Table(console, "Groups", ["Group", "State", "Members", "Lag", "Out/s"], activity.Groups.Take(rows), static group =>
        [
            group.Name, State(group.State), Number(group.Members), Lag(group), Rate(group.Out, "blue"),
        ]);
        Table(console, "Partitions", ["Partition", "Leader", "End", "Size"], activity.Partitions.Take(rows), static partition =>
            [partition.Partition.ToString(), partition.Leader is { } leader ? Number(leader) : "[red]none[/]", Number(partition.End), Bytes(partition.Bytes)]);
        Table(console, "Brokers", ["Broker", "Address", "Leaders", "Replicas", "Size", "Free", "Connections"], activity.Brokers.Take(brokers), static broker =>
        [
            Number(broker.Node.Id) + (broker.IsController ? " [aqua]*[/]" : ""),
            $"{broker.Node.Host}:{broker.Node.Port.ToString(CultureInfo.InvariantCulture)}",
            Number(broker.Leaders), Number(broker.Replicas), Bytes(broker.Bytes), Bytes(broker.UsableBytes), Number(broker.Connections),
        ]);
    }

    private static string Summary(ClusterActivity activity) =>
        $"[bold]{Markup.Escape(PrintableText.Line(activity.Last.ClusterId ?? "Cluster"))}[/]  {activity.Brokers.Length} brokers  {activity.Topics.Length} topics  {Number(activity.Topics.Sum(static topic => topic.Partitions))} partitions" +
        $"  {Warning(activity.UnderReplicated, "under-replicated", activity.HiddenUnderReplicated)}" +
        $"  {Warning(activity.WithoutLeader, "without leader", activity.HiddenWithoutLeader)}  {activity.Groups.Length} groups" +
        $"  in {Rate(activity.In, "green")}/s  out {Rate(activity.Out, "blue")}/s";

    /// <summary>The cells are markup, except for the name or the address, which is plain text.</summary>
    private static void Table<T>(IAnsiConsole console, string title, string[] columns, IEnumerable<T> rows, Func<T, string[]> cells)
    {
        console.MarkupLine($"[bold underline]{title}[/]");
        var table = new Table().Border(TableBorder.None).Expand();
        for (int i = 0; i < columns.Length; i++)
        {
            var column = new TableColumn($"[aqua]{columns[i]}[/]") { NoWrap = true };
            table.AddColumn(i == 0 || columns[i] is "State" or "Address" ? column : column.RightAligned());
        }

        // If a row is too wide, Spectre shrinks every column. So the name gets only what the figures leave.
        string[][] all = [.. rows.Select(cells)];
        int name = Math.Max(Array.IndexOf(columns, "Address"), 0);
        int taken = columns.Index().Where(column => column.Index != name)
            .Sum(column => ColumnGap + all.Select(row => Markup.Remove(row[column.Index]).Length).Append(column.Item.Length).Max());
        foreach (string[] row in all)
        {
            row[name] = Markup.Escape(Shorten(PrintableText.Line(row[name]), Math.Max(console.Profile.Width - taken - ColumnGap, columns[name].Length)));
            table.AddRow(row.Select(static cell => new Markup(cell).Overflow(Overflow.Ellipsis)));
        }

        console.Write(table);
    }

    /// <summary>Cuts out the middle, because similar names tend to differ at the end, where a partition's number is too.</summary>
    private static string Shorten(string name, int width)
    {
        if (name.GetCellWidth() <= width)
        {
            return name;
        }

        Rune[] letters = [.. name.EnumerateRunes()];
        return Enumerable.Range(0, Math.Min(width, letters.Length)).Reverse()
            .Select(kept => $"{string.Concat(letters[..(kept - (kept / 2))])}…{string.Concat(letters[^(kept / 2)..])}")
            .First(shortened => shortened.GetCellWidth() <= width);
    }

    /// <summary>There is room for one reason. <c>barnabas why</c> has them all.</summary>
    private static string Lag(GroupActivity group) => group switch
    {
        { Reason: { } reasons } => $"[yellow]({reasons.Split(',')[0]}) {Number(group.Lag)}[/]",
        { Lag: 0 } => "[grey]0[/]",
        _ => $"[yellow]{Number(group.Lag)}[/]",
    };

    private static string Number(long? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "[grey]-[/]";

    private static string Rate(double? perSecond, string colour) => perSecond switch
    {
        null => "[grey]-[/]",
        0 => "[grey]0[/]",
        { } rate => $"[{colour}]{rate.ToString(rate < 100 ? "N1" : "N0", CultureInfo.InvariantCulture)}[/]",
    };

    private static string Bytes(long? bytes) => bytes is { } count ? Wording.Size(count) : "[grey]-[/]";

    private static string State(GroupState state) => state switch
    {
        GroupState.Stable => "[green]Stable[/]",
        GroupState.Empty or GroupState.Dead => $"[grey]{state}[/]",
        _ => $"[yellow]{state}[/]",
    };

    private static string Warning(int count, string what, int hidden) =>
        count == 0 ? $"[grey]0 {what}[/]" : $"[red]{count} {what}{ClusterActivity.Internal(hidden)}[/]";
}
