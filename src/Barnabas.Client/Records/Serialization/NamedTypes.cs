using Barnabas.Client.Errors;

namespace Barnabas.Client.Records.Serialization;

/// <summary>The types of a topic, by the names that its records use for them. Stateless.</summary>
internal static class NamedTypes
{
    /// <exception cref="ClientConfigurationException">There is no type, two share a name, or one cannot be created as a <typeparamref name="T"/>.</exception>
    public static Dictionary<string, Type> Of<T>(IEnumerable<Type> types, Func<Type, string> nameOf)
    {
        Dictionary<string, Type> named = [];
        foreach (Type type in types)
        {
            if (type.IsAbstract || !type.IsAssignableTo(typeof(T)))
            {
                throw new ClientConfigurationException(
                    $"Records cannot be read as {type.Name}. Name each concrete type, which must derive from {typeof(T).Name}.");
            }

            string name = nameOf(type);
            if (!named.TryAdd(name, type))
            {
                throw new ClientConfigurationException($"{named[name]} and {type} both have the name '{name}', so records cannot choose one.");
            }
        }

        return named.Count > 0
            ? named
            : throw new ClientConfigurationException("There are no types to choose from. Add a handler for each, or pass them to the deserializer.");
    }
}
