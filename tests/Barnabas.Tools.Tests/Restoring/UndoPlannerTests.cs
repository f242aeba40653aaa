using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Copying;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>
/// A history is a list of states such as "A:0-9:30:held=A": the topic, its offsets, its retention in days, and any mark. The points
/// are numbered from 1, and are a minute apart. The state of a flawed point ends with "?", and that of an earlier release with "!".
/// </summary>
public sealed class UndoPlannerTests
{
    private const long Day = 86_400_000;
    private const long Began = 1000 * Day;

    [Theory]
    [InlineData("", null, "")]
    [InlineData("A:0-5:7 A:0-9:7", "A:0-12:7", "")]
    [InlineData("A:0-5:7 A:0-9:30", "A:0-9:30", "")]
    [InlineData("A:0-5:7 A:0-9:7", null, "Restore A since 2")]
    [InlineData("A:0-5:7 B:0-1:7", "B:0-3:7", "Restore A since 1")]
    [InlineData("A:0-5:7 B:0-1:7", "C:0-3:7", "Restore A since 1, Restore B since 2")]
    [InlineData("A:0-5:7 B:0-0:7", "C:0-3:7", "Restore A since 1")]
    [InlineData("A:0-0:7", "B:0-3:7", "")]
    [InlineData("A:0-0:7", null, "Restore A since 1")]
    [InlineData("A:0-5:7 A:5-5:7", null, "Restore A since 1, Restore A since 2")]
    [InlineData("A:0-5:7 A:5-5:7", "B:0-3:7", "Restore A since 1")]
    [InlineData("A:0-5:7 A:0-5:1", null, "Restore A since 2")]
    [InlineData("A:0-5:7 B:0-2:7:filling=A", null, "Restore A since 1")]
    [InlineData("A:0-5:7 A:0-9:7", "A:9-9:7", "Restore A since 2")]
    [InlineData("A:0-5:7 A:3-9:7 A:5-9:7", "A:5-9:7", "Restore A since 1")]
    [InlineData("A:0-5:7 A:0-9:7", "A:0-9:1", "SetLimits A since 2")]
    [InlineData("A:0-5:7 A:0-9:1", "A:0-9:7", "")]
    [InlineData("A:0-5:7 A:0-9:0 A:9-9:0", "A:9-9:30", "Restore A since 1")]
    [InlineData("A:0-5:7 B:0-5:7", "B:0-5:1", "Restore A since 1, SetLimits B since 2")]
    [InlineData("A:0-5:7 B:0-5:7", "B:5-5:7", "Restore A since 1, Restore B since 2")]
    [InlineData("A:0-5:7 A:5-5:7:held=A", null, "Finish A")]
    [InlineData("A:0-5:7 B:0-1:7:held=A", null, "Finish A")]
    [InlineData("A:0-5:7 B:0-1:7:held=A C:0-5:7", "C:5-5:7", "Finish A")]
    [InlineData("A:0-5:7 B:0-1:7:held=A C:0-5:7", null, "Restore A since 77, Restore C since 3")]
    [InlineData("A:0-5:7:held=A A:0-9:7", null, "Restore A since 2")]
    public void The_losses_follow_from_the_history_and_the_present_topic(string history, string? present, string expected) =>
        Assert.Equal(expected, Losses(history, present, links: "", ageMs: 0));

    [Theory]
    [InlineData("A:0-5:7", "B:0-9:7", "AB", "")]
    [InlineData("A:5-5:7:held=A B:0-0:-1:filling=A B:3-9:7", "B:3-9:7", "AB", "")]
    [InlineData("A:0-5:7 A:5-5:7:held=A B:0-9:7", "B:0-9:7", "AB", "")]
    [InlineData("A:5-5:7:held=A B:0-9:7", "B:9-9:7", "AB", "Restore B since 2")]
    [InlineData("A:0-5:7 B:0-1:7 B:1-1:7:held=A C:0-6:7", null, "AC", "Restore C since 4")]
    [InlineData("A:0-5:7 B:0-5:7", "C:0-5:7", "AB BC", "")]
    [InlineData("A:0-5:7 B:0-1:7", "C:0-1:7", "BC", "Restore A since 1 (passed over)")]
    [InlineData("A:0-5:7 B:0-1:7", "C:0-5:7", "AC", "Copy B since 2 (passed over)")]
    [InlineData("A:0-5:7 A:5-9:7", "B:5-9:7", "AB+2", "Copy A since 1 (passed over)")]
    [InlineData("A:0-5:7 A:0-9:7", "B:0-5:7", "AB=1", "Copy A since 2 (passed over)")]
    [InlineData("A:0-9:7 B:0-5:7?", "B:0-9:7", "AB", "")]
    [InlineData("A:0-9:7 B:0-0:7? B:0-5:7? B:0-9:7", "B:0-12:7", "AB", "")]
    [InlineData("A:0-9:7 B:0-5:7? B:0-9:7?", null, "AB", "Restore B since 3")]
    [InlineData("A:0-5:7 A:0-9:7 B:0-2:7? B:0-5:7", "B:0-12:7", "AB=1", "Copy A since 2 (passed over)")]
    [InlineData("A:0-5:7 A:0-9:7", "B:0-12:7", "AB=1", "Copy A since 2 (passed over)")]
    [InlineData("A:0-9:7 A:0-9:7", "B:0-12:7", "AB=1", "")]
    [InlineData("A:0-9:7", "B:0-4:7", "AB", "Copy A since 1 (passed over)")]
    [InlineData("A:0-5:7", "B:0-5:7", "XB", "Restore A since 1 (passed over)")]
    [InlineData("A:0-5:7! B:0-9:7", "B:0-9:7", "", "Restore A since 1 (passed over)")]
    [InlineData("A:0-5:7:held=A! B:0-9:7!", "B:0-9:7", "", "Restore A since 77 (passed over)")]
    [InlineData("A:0-5:7!", null, "", "Restore A since 1")]
    public void A_restore_is_not_repeated_and_hides_nothing(string history, string? present, string links, string expected) =>
        Assert.Equal(expected, Losses(history, present, links, ageMs: 0));

    [Theory]
    [InlineData("A:0-5:7 A:3-9:7", "A:5-9:7", 7, "")]
    [InlineData("A:0-5:7 A:3-9:7", "A:5-9:7", 6, "Restore A since 1")]
    [InlineData("A:0-5:7 A:3-9:7", null, 7, "Restore A since 2")]
    [InlineData("A:0-5:7 A:3-9:7", "A:3-9:1", 7, "SetLimits A since 2")]
    [InlineData("A:0-5:7 A:0-5:1 A:0-9:7", "A:3-9:7", 7, "")]
    [InlineData("A:0-5:-1", "A:5-9:-1", 900, "Restore A since 1")]
    public void Records_that_have_expired_are_no_mistake(string history, string? present, int days, string expected) =>
        Assert.Equal(expected, Losses(history, present, links: "", days * Day));

    [Theory]
    [InlineData("A:0-5:7 A:0-5:3 A:0-5:1", 7, 0, "")]
    [InlineData("A:0-5:7 A:0-5:1 A:0-5:30", 30, 0, "")]
    [InlineData("A:0-5:7 A:0-5:1 A:0-5:3", 3, 2, "")]
    [InlineData("A:0-5:7 A:0-5:1", 7, 7, "retention.ms=604800000")]
    public void The_earlier_limit_is_set_unless_it_deletes(string history, int days, int oldestDays, string remaining)
    {
        var earlier = new EarlierLimits(StatesOf(history), defaults: null);
        var content = new RestoredContent(1);
        content.Add(0, 100, Began - (oldestDays * Day));

        Assert.Equal(days * Day, earlier.Limits.Ms);
        Assert.Equal(remaining, string.Join(' ', earlier.For(content, Began).Remaining));
    }

    [Theory]
    [InlineData("7/-1 -1/500", -1, -1)]
    [InlineData("7/100 1/500", 7, 500)]
    [InlineData("7/100 1/100 1/500", 7, 500)]
    [InlineData("7/500 7/100 30/100", 30, 500)]
    public void Each_limit_is_judged_by_itself_so_that_none_goes_down(string history, long ms, long bytes)
    {
        TopicState[] states =
        [
            .. history.Split(' ').Select(static state => state.Split('/').Select(long.Parse).ToList())
                .Select(static (limits, index) => StateOf("A:0-5:7", index) with { Limits = new(limits[0], limits[1], "delete") }),
        ];

        Assert.Equal(new TopicLimits(ms, bytes, "delete"), new EarlierLimits(states, defaults: null).Limits);
    }

    [Theory]
    [InlineData("copying:backup/x")]
    [InlineData("copying:backup/a%2Fb~original/tUhPDcXgTYqq51kyxS8Cjg")]
    [InlineData("copying:backup/c~since.12~run.7~original/tUhPDcXgTYqq51kyxS8Cjg")]
    [InlineData("copying:backup/c~point.3/tUhPDcXgTYqq51kyxS8Cjg")]
    public void A_mark_keeps_its_text(string value) => Assert.Equal(value, $"{RestoreMark.Parse(value)}");

    /// <summary>A link such as "AB" says that B was restored from A; "AB+2" from point 2 on, and "AB=2" from that point alone.</summary>
    private static string Losses(string history, string? present, string links, long ageMs)
    {
        List<TopicState> states = [.. StatesOf(history)];
        foreach (string link in links.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!states.Exists(state => state.Topic.Id == IdOf(link[1])))
            {
                states.Add(StateOf(present!, states.Count + 1));
            }

            var origin = new RestoreMark("cluster", IdOf(link[0]))
            {
                Since = link is [_, _, '+', var since] ? since - '0' : null,
                Point = link is [_, _, '=', var point] ? point - '0' : null,
            };
            states = states.ConvertAll(
                state => state.Topic.Id == IdOf(link[1]) ? state with { Topic = state.Topic with { Origin = $"{origin}" } } : state);
        }

        var lineage = new TopicLineage(states, present is null ? null : StateOf(present, states.Count + 1));
        if (lineage.Unfinished?.Mark is { } mark)
        {
            return $"Finish {LetterOf(mark)}";
        }

        Deletion[] deletions =
        [
            .. from last in lineage.Topics
               let own = lineage.StatesOf(last.Topic.Id)
               from step in own.Zip(own.Skip(1))
               where step.Second.Copies[0].Start > step.First.Copies[0].Start
               select new Deletion(step.First, step.Second, 0) { NewestMs = Began - ageMs, BytesPerOffset = 100 },
        ];
        List<Loss> losses = new UndoPlanner("orders", "cluster", lineage, deletions).List();
        Assert.Distinct(losses.Select(static loss => loss.Before.Round));
        return string.Join(", ", losses.Select(
            static loss => $"{loss.Action} {LetterOf(loss.Mark)} since {loss.Mark.Since}{(loss.IsPassedOver ? " (passed over)" : "")}"));
    }

    private static char LetterOf(RestoreMark mark) => (char)mark.Source.ToByteArray()[0];

    private static TopicState[] StatesOf(string history) =>
        [.. history.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static (state, index) => StateOf(state, index + 1))];

    private static TopicState StateOf(string text, long round)
    {
        string[] parts = text.TrimEnd('?', '!').Split(':');
        long[] offsets = [.. parts[1].Split('-').Select(long.Parse)];
        Dictionary<string, string> settings = new() { ["retention.ms"] = $"{Math.Max(-1, long.Parse(parts[2]) * Day)}" };
        if (parts is [_, _, _, var mark])
        {
            settings[MirrorSetting.Key] = $"{new RestoreMark("cluster", IdOf(mark[^1])) { Since = 77, IsHold = mark[0] == 'h' }}";
        }

        var topic = new SavedTopic("orders", IdOf(text[0]), settings, [new SavedPartition([1], 0)]);
        PointGrade grade = text.EndsWith('?') ? PointGrade.Flawed : PointGrade.Consistent;
        var kept = new KeptPoint("", KeptFor.History, round, Began + (round * 60_000), 0, []) { Grade = grade };
        Dictionary<int, LogCopy> copies = new() { [0] = new LogCopy(0, offsets[0], offsets[0], offsets[1]) };
        return new TopicState(kept, topic, TopicLimits.Of(topic, defaults: null), copies) { LacksOrigins = text.EndsWith('!') };
    }

    private static Guid IdOf(char letter) => new(letter, 0, 0, new byte[8]);
}
