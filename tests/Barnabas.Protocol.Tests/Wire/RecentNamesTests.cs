using System.Text;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Tests.Wire;

public sealed class RecentNamesTests
{
    [Fact]
    public void Repeated_name_is_the_same_string()
    {
        var names = new RecentNames();
        string topic = names.Decode("orders"u8);
        string group = names.Decode("billing"u8);

        Assert.Same(topic, names.Decode("orders"u8));
        Assert.Same(group, names.Decode("billing"u8));
    }

    [Fact]
    public void Any_bytes_decode_as_they_do_without_the_recent_names()
    {
        // Names of one length, which differ in case, outside ASCII or in malformed UTF-8. The last two are the same in Latin-1.
        byte[][] known = [[], [.. "ab"u8], [.. "aB"u8], [.. "ba"u8], [.. "a?"u8], [.. "é"u8], [0x61, 0xFF], [.. "aé"u8], [0x61, 0xE9]];
        var names = new RecentNames();
        var random = new Random(1);
        for (int i = 0; i < 2000; i++)
        {
            byte[] bytes = known[random.Next(known.Length)];
            Assert.Equal(Encoding.UTF8.GetString(bytes), names.Decode(bytes));
        }
    }

    [Fact]
    public void Long_name_is_not_kept()
    {
        var names = new RecentNames();
        byte[] bytes = Encoding.UTF8.GetBytes(new string('x', 1000));

        Assert.NotSame(names.Decode(bytes), names.Decode(bytes));
    }
}
