using System.Text;
using Barnabas.Storage.Compaction;

namespace Barnabas.Storage.Tests.Compaction;

public sealed class KeyOffsetsTests
{
    [Theory]
    [InlineData(1 << 20, 20_000)]
    [InlineData(1, 20_000)]
    [InlineData(1 << 20, 1)]
    public void Table_knows_the_last_offset_of_each_key_also_beyond_its_size(long maxBytes, long mostKeys)
    {
        using var keys = new KeyOffsets(maxBytes, 0.9, mostKeys, seed: 3);
        var expected = new Dictionary<string, long>();
        var random = new Random(1);
        for (int offset = 0; offset < 30_000; offset++)
        {
            string key = $"{random.Next(15_000)}";
            keys.Set(Encoding.UTF8.GetBytes(key), offset);
            expected[key] = offset;
        }

        Assert.Equal(expected.Count, keys.Count);
        Assert.All(expected, pair => Assert.Equal(pair.Value, keys.Get(Encoding.UTF8.GetBytes(pair.Key))));
        Assert.All(Enumerable.Range(0, 1000), other => Assert.Equal(-1, keys.Get(Encoding.UTF8.GetBytes($"other {other}"))));
    }

    [Fact]
    public void Table_is_full_at_its_load_factor()
    {
        using var keys = new KeyOffsets(24 * 2000, 0.5, long.MaxValue, seed: 3);
        int count = 0;
        for (; !keys.IsFull; count++)
        {
            keys.Set(BitConverter.GetBytes(count), count);
        }

        Assert.Equal(1000, count);
    }
}
