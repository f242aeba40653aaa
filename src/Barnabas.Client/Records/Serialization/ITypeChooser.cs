using Barnabas.Client.Serialization;

namespace Barnabas.Client.Records.Serialization;

/// <summary>A deserializer that can take the types to choose from out of the handlers of a hosted service.</summary>
internal interface ITypeChooser
{
    /// <summary>Returns the deserializer that the service uses in place of this one.</summary>
    /// <exception cref="Errors.ClientConfigurationException">The types cannot be told apart, or cannot be created.</exception>
    IDeserializer Among(IReadOnlyList<Type> types);
}
