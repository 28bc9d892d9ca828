using System.Text.Json;
using Microsoft.JSInterop;

namespace Gantry.Web.Client;

/// <summary>
/// Keeps the user's draft across page reloads. It is stored only for the life of the browser tab, because compose files
/// may hold secrets.
/// </summary>
public sealed class StackDraftStorage(IJSRuntime browser)
{
    /// <param name="page">The stack that is edited; empty for a new one.</param>
    public async Task<StackDraft?> FindAsync(string page) =>
        await browser.InvokeAsync<string?>("sessionStorage.getItem", GetKey(page)) is { } text
            ? JsonSerializer.Deserialize(text, WebUiJsonContext.Default.StackDraft)
            : null;

    public async Task SaveAsync(string page, StackDraft draft) =>
        await browser.InvokeVoidAsync(
            "sessionStorage.setItem",
            GetKey(page),
            JsonSerializer.Serialize(draft, WebUiJsonContext.Default.StackDraft)
        );

    public async Task RemoveAsync(string page) =>
        await browser.InvokeVoidAsync("sessionStorage.removeItem", GetKey(page));

    private static string GetKey(string page) => $"draft:{page}";
}

/// <summary>Files that are not deployed yet.</summary>
/// <param name="Revision">The stack's revision when it was loaded for editing; 0 for a new stack.</param>
public sealed record StackDraft(string Stack, int Revision, EditedStackFiles Files);
