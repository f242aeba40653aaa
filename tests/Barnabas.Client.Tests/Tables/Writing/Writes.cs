using Barnabas.Client.Tables.Content;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tests.Tables.Writing;

internal static class Writes
{
    public const int Size = 10;

    public static OwnWrite<TKey, int> Of<TKey>(TKey key, int value, int partition = 0, long offset = 0, int owner = 0) =>
        new(new Row<TKey, int> { Key = key, Value = value, Partition = -1, Offset = -1, Timestamp = 0, Size = Size, Owner = owner })
        {
            Partition = partition,
            Offset = offset,
        };
}
