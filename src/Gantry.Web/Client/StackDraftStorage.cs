using System.Text.Json;
using Microsoft.JSInterop;

namespace Gantry.Web.Client;

/// <summary>What somebody was typing, over a reload of the page. It stays in the browser's tab and ends with it: compose files may hold secrets.</summary>
public sealed class StackDraftStorage(IJSRuntime browser)
{
    /// <param name="page">The stack that is edited; empty for a new one.</param>
    public async Task<StackDraft?> FindAsync(string page) =>
        await browser.InvokeAsync<string?>("sessionStorage.getItem", KeyOf(page)) is { } text ? JsonSerializer.Deserialize(text, WebUiJsonContext.Default.StackDraft) : null;

    public async Task KeepAsync(string page, StackDraft draft) =>
        await browser.InvokeVoidAsync("sessionStorage.setItem", KeyOf(page), JsonSerializer.Serialize(draft, WebUiJsonContext.Default.StackDraft));

    public async Task RemoveAsync(string page) => await browser.InvokeVoidAsync("sessionStorage.removeItem", KeyOf(page));

    private static string KeyOf(string page) => $"draft:{page}";
}

/// <summary>Files that are not deployed yet.</summary>
/// <param name="Revision">Of the stack when it was loaded to be edited; 0 for a new one.</param>
public sealed record StackDraft(string Stack, int Revision, EditedStackFiles Files);
