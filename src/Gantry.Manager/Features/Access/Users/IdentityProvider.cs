namespace Gantry.Manager.Features.Access.Users;

/// <summary>Is registered as a service only while single sign-on is on.</summary>
internal sealed record IdentityProvider(string Issuer);
