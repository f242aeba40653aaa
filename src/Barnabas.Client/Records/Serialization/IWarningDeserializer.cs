using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Records.Serialization;

/// <summary>A deserializer that warns of suspect values in the log of the client that it is given to.</summary>
internal interface IWarningDeserializer
{
    /// <summary>Returns the deserializer that one client uses in place of this one.</summary>
    IDeserializer WarningTo(ILoggerFactory logging, TimeProvider time);

    static IDeserializer? Bind(IDeserializer? configured, ILoggerFactory logging, TimeProvider time) =>
        configured is IWarningDeserializer warning ? warning.WarningTo(logging, time) : configured;
}
