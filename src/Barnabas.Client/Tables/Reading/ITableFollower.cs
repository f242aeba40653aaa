using Barnabas.Client.Consuming;
using Barnabas.Client.Records;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Follows the reading that a table shows. Called under the table's lock.</summary>
internal interface ITableFollower
{
    /// <summary>Returns the number of the owner for which a record claims its key; 0 if the record has no claim.</summary>
    int OwnerIn(IReadOnlyList<Header> headers);

    /// <summary>Called when look-ups show a new reading of the topic.</summary>
    void OnReloaded();

    /// <summary>Called when look-ups show the result of a poll, and before any wait for its records ends.</summary>
    /// <param name="nextOffsets">The positions that the poll has moved.</param>
    /// <param name="completeRound">The latest survey whose ends the table has reached.</param>
    void OnRead(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> nextOffsets, long completeRound);
}
