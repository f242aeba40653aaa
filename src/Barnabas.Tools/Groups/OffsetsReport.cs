using System.Globalization;
using Barnabas.Client.Administration.Groups;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Shows the offsets and lag of groups, with one row for each partition. Owned by one run.</summary>
internal sealed class OffsetsReport(Invocation run, bool isVerbose)
{
    private const string Missing = "-";
    private const int NarrowestColumn = 15;

    public void Show(IReadOnlyList<GroupLag> groups, Action<ConsumerGroupDescription> remark)
    {
        var listing = new Listing("Offsets", "Group", "Topic", "Partition", "Leader Epoch", "Current Offset", "Log End Offset", "Lag", "Consumer Id", "Host", "Client Id")
        {
            Minor = ["Leader Epoch", "Consumer Id", "Host", "Log End Offset", "Client Id"],
            Summed = "Lag",
        };
        foreach (var group in groups)
        {
            foreach (var lag in group.Partitions())
            {
                listing.Add(group.Group.GroupId, lag.Partition.Topic, lag.Partition.Partition, lag.LeaderEpoch, lag.Offset, lag.End, lag.Lag, lag.Member?.MemberId, lag.Member?.Host, lag.Member?.ClientId);
            }

            remark(group.Group);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var group in groups)
            {
                WritePlain(writer, group.Group.GroupId, [.. group.Partitions()]);
            }
        });
    }

    private void WritePlain(TextWriter writer, string group, PartitionLag[] partitions)
    {
        if (partitions.Length == 0)
        {
            return;
        }

        int groupWidth = Math.Max(NarrowestColumn, group.Length);
        int topicWidth = Width(partitions, static lag => lag.Partition.Topic);
        int memberWidth = Width(partitions, static lag => lag.Member?.MemberId ?? Missing);
        int hostWidth = Width(partitions, static lag => lag.Member?.Host ?? Missing);
        Write("GROUP", "TOPIC", "PARTITION", "LEADER-EPOCH", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST", "CLIENT-ID");
        foreach (var lag in partitions)
        {
            Write(
                group, lag.Partition.Topic, Text(lag.Partition.Partition), Text(lag.LeaderEpoch), Text(lag.Offset), Text(lag.End), Text(lag.Lag),
                lag.Member?.MemberId ?? Missing, lag.Member?.Host ?? Missing, lag.Member?.ClientId ?? Missing);
        }

        writer.WriteLine();

        void Write(string name, string topic, string partition, string epoch, string offset, string end, string lag, string member, string host, string client) => writer.WriteOnNewLine(
            $"{name.PadRight(groupWidth)} {topic.PadRight(topicWidth)} {partition,-10} {(isVerbose ? $"{epoch,-15} " : "")}{offset,-15} {end,-15} {lag,-15} {member.PadRight(memberWidth)} {host.PadRight(hostWidth)} {client}");
    }

    private static int Width(PartitionLag[] partitions, Func<PartitionLag, string> text) => Math.Max(NarrowestColumn, partitions.Max(lag => text(lag).Length));

    private static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? Missing;
}
