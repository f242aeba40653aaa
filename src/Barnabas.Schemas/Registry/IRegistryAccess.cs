namespace Barnabas.Schemas.Registry;

/// <summary>What the caller of one request may do. Kafka has no resource type for subjects, so the ACLs of topics decide.</summary>
internal interface IRegistryAccess
{
    /// <summary>Equal for two requests only if they have the same rights.</summary>
    object Rights => this;

    /// <summary>Whether the caller has a right on a topic.</summary>
    /// <param name="operation">The right.</param>
    /// <param name="topic">The subject without <c>-key</c> or <c>-value</c>. It need not be a legal name of a topic.</param>
    /// <param name="audit">False if the answer only filters a list, so that a denial is not worth a line in the audit log.</param>
    bool Allows(RegistryOperation operation, string topic, bool audit);

    /// <summary>Whether the caller has a right on the cluster.</summary>
    bool AllowsOnCluster(RegistryOperation operation);
}
