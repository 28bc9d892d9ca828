namespace Gantry.Nodes.Settings;

/// <summary>The credentials that an unattended set-up gives to a new cluster.</summary>
/// <param name="User">Null, like <paramref name="Password"/>, if no user is to be created.</param>
/// <param name="Token">Null for a random API token.</param>
internal sealed record FirstAdministrator(string? User = null, string? Password = null, string? Token = null);
