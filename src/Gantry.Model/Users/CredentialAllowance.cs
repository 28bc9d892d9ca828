namespace Gantry.Model.Users;

/// <summary>
/// The allow rules that a limited credential has because the role of its user covers them. They count only while it does.
/// </summary>
/// <param name="HostRules">For access to the nodes.</param>
/// <param name="CrossStackRules">For what belongs to other stacks.</param>
public sealed record CredentialAllowance(IReadOnlyList<string> HostRules, IReadOnlyList<string> CrossStackRules);
