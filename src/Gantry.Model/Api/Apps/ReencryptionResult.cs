namespace Gantry.Model.Api;

/// <summary>What a rotation of the data key encrypted again.</summary>
/// <param name="Values">Versions of secrets and configs, registry logins, certificate keys and access keys.</param>
/// <param name="StackRevisions">Revisions of stacks, whose compose files are encrypted.</param>
public sealed record ReencryptionResult(int Values, int StackRevisions);
