using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Warns once for each type whose values lose properties because they are written as an interface, or as a base class that is not abstract.
/// Applications also use that to leave properties out, so such a value is neither written whole nor refused. Thread-safe.
/// </summary>
internal sealed partial class DerivedValueWatch(JsonTypeInfo root, ILogger logger)
{
    /// <summary>The name of the warning that a client prints even without a logger, because an update has changed the bytes.</summary>
    public const string HiddenPropertiesEvent = nameof(HidesProperties);

    private readonly ConcurrentDictionary<(Type Actual, Type Declared), bool> _seen = [];
    private readonly Type? _baseClass =
        root is { Type: { IsAbstract: false, IsSealed: false }, Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } ? root.Type : null;

    /// <summary>A type that is emitted at run time is a proxy, whose further properties are not data.</summary>
    public void Check<T>(T value, string topic)
    {
        if (_baseClass is { } declared && value?.GetType() is { } actual && actual != declared
            && IsNew(actual, declared) && !actual.Assembly.IsDynamic
            && OwnTypeJson.CountProperties(actual) > OwnTypeJson.CountProperties(declared))
        {
            LosesProperties(logger, actual.Name, topic, declared.Name);
        }
    }

    public void OnHiddenProperties(Type actual, Type view)
    {
        if (IsNew(actual, view))
        {
            HidesProperties(logger, actual.Name, view.Name);
        }
    }

    private bool IsNew(Type actual, Type declared) => !_seen.ContainsKey((actual, declared)) && _seen.TryAdd((actual, declared), true);

    [LoggerMessage(Level = LogLevel.Warning, SkipEnabledCheck = true, Message =
        "A {Type} was written with only the properties of the interface {Interface}. "
        + "To write all its properties, as release 0.6.0 did, give the interface a [JsonDerivedType] for that type.")]
    private static partial void HidesProperties(ILogger logger, string type, string @interface);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A {Type} for {Topic} was written with only the properties of its base class "
        + "{BaseClass}. To write its own properties too, make the base class abstract, or give it a [JsonDerivedType].")]
    private static partial void LosesProperties(ILogger logger, string type, string topic, string baseClass);
}
