using Gantry.Model.Json;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /v1/stacks/{name}/config</c>.</summary>
/// <param name="Text">A compose file in long syntax. Secrets and configs are external in it.</param>
/// <param name="Tag">The ETag of the stack, without quotes, for <c>If-Match</c> in a deploy of the changed text.</param>
public sealed record StackConfig([property: Masked(MaskRule.Message)] string Text, StackOrigin Origin, string Tag);
