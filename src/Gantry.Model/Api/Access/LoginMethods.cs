namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /v1/login/methods</c>. A password always works.</summary>
public sealed record LoginMethods(bool Sso);
