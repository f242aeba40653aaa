namespace Barnabas.Interop.Tests.Durability;

/// <summary>Compares what a topic holds after a storm with what its producer was told.</summary>
internal static class StormRecords
{
    /// <summary>Nothing acknowledged is lost or at another offset, and no partition has a record twice or out of order.</summary>
    public static async Task VerifyAsync(string bootstrap, string topic, int partitions, IReadOnlyCollection<StormProducer.Delivery> delivered)
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            await VerifyAsync(bootstrap, topic, partition, [.. delivered.Where(delivery => delivery.Partition == partition)]);
        }
    }

    private static async Task VerifyAsync(string bootstrap, string topic, int partition, StormProducer.Delivery[] delivered)
    {
        var read = (await Tool.KcatAsync(bootstrap, $"-C -t {topic} -p {partition} -o beginning -e -q", null, "-f", "%o %s\\n")).Succeeded();
        var found = new Dictionary<int, long>();
        int previous = -1;
        foreach (string line in read.Lines)
        {
            string[] pair = line.Split(' ');
            int number = int.Parse(pair[1]);
            Assert.True(number > previous, $"Partition {partition}: message {number} at offset {pair[0]} comes after {previous}: duplicated or out of order.");
            found.Add(number, long.Parse(pair[0]));
            previous = number;
        }

        foreach (var delivery in delivered)
        {
            Assert.True(found.TryGetValue(delivery.Number, out long offset), $"Partition {partition}: message {delivery.Number}, acknowledged at {delivery.Offset}, is lost.");
            Assert.True(delivery.Offset is -1 || delivery.Offset == offset, $"Partition {partition}: message {delivery.Number} was acknowledged at {delivery.Offset} and is at {offset}.");
        }
    }
}
